package merkle

import (
	"encoding/binary"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"
)

const (
	tileHeight = 8
	tileWidth  = 1 << tileHeight // hashes in a full tile
)

// EntriesLevel is the Tile.Level of tiles that hold leaves instead of hashes. C2SP calls them entry bundles.
const EntriesLevel = -1

// Tile identifies a tile of the log (C2SP tlog-tiles): the hashes Index·256 to Index·256+Width-1 of one level. Level 0 has the
// leaf hashes. Each hash at a higher level is the root of a full tile one level down.
type Tile struct {
	Level int   // 0 to 63, or EntriesLevel
	Index int64 // from 0
	Width int   // 1 to 256
}

// ParseTilePath parses a path such as tile/0/x001/x234/067 or tile/entries/000.p/5. The error's kind is Invalid.
func ParseTilePath(path string) (Tile, error) {
	level, rest, _ := strings.Cut(strings.TrimPrefix(path, "tile/"), "/")
	if level == "entries" {
		level = "data" // package tlog calls this level "data"
	}
	t, err := tlog.ParseTilePath("tile/" + strconv.Itoa(tileHeight) + "/" + level + "/" + rest)
	tile := Tile{t.L, t.N, t.W}
	if err != nil || t.L > 63 || tile.Path() != path {
		return Tile{}, errorf(Invalid, "%.80q is not the path of a tile: expected tile/<level>/<index>, as C2SP tlog-tiles says", path)
	}
	return tile, nil
}

// Path returns the tile's path, relative to the log's base URL.
func (t Tile) Path() string {
	_, path, _ := strings.Cut(tlog.Tile{H: tileHeight, L: t.Level, N: t.Index, W: t.Width}.Path()[len("tile/"):], "/")
	if t.Level == EntriesLevel {
		path = "entries" + strings.TrimPrefix(path, "data")
	}
	return "tile/" + path
}

// ExistsAtSize reports whether a log of this size contains all of the tile's hashes.
func (t Tile) ExistsAtSize(logSize int64) bool {
	return t.Index <= logSize/tileWidth && t.Index*tileWidth+int64(t.Width) <= logSize>>(tileHeight*max(t.Level, 0))
}

// AppendToEntryBundle appends a leaf to an entry bundle: its length in 2 bytes, and the leaf.
func AppendToEntryBundle(bundle []byte, l Leaf) []byte {
	return append(binary.BigEndian.AppendUint16(bundle, LeafSize), l.b[:]...)
}

// ParseEntryBundle parses an entry bundle of 1 to 256 leaves. The error's kind is Invalid.
func ParseEntryBundle(bundle []byte) ([]Leaf, error) {
	const size = 2 + LeafSize
	n := len(bundle) / size
	if len(bundle)%size != 0 || n < 1 || n > tileWidth {
		return nil, errorf(Invalid, "the bundle of log entries has %d bytes: expected 1 to %d entries of %d bytes",
			len(bundle), tileWidth, size)
	}

	leaves := make([]Leaf, n)
	for i := range leaves {
		entry := bundle[i*size:][:size]
		if got := binary.BigEndian.Uint16(entry); got != LeafSize {
			return nil, errorf(Invalid, "log entry %d of the bundle has %d bytes: expected %d", i, got, LeafSize)
		}
		var err error
		if leaves[i], err = ParseLeaf(entry[2:]); err != nil {
			return nil, errorf(Invalid, "log entry %d of the bundle is invalid: %v", i, err)
		}
	}
	return leaves, nil
}
