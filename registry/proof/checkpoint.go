package proof

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/transparency-dev/formats/log"
	tlogproof "github.com/transparency-dev/formats/proof"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Origin returns the name of a country's log: <host>/<country>/<timelineNumber>, or <host>/<country> if the number is 0.
func Origin(host string, country registry.Country, timelineNumber uint64) string {
	if timelineNumber == 0 {
		return host + "/" + string(country)
	}
	return fmt.Sprintf("%s/%s/%d", host, country, timelineNumber)
}

// SplitOrigin extracts the country and the timeline number from a log's origin. It does not validate the origin.
func SplitOrigin(origin string) (registry.Country, uint64) {
	_, rest, _ := strings.Cut(origin, "/")
	country, suffix, _ := strings.Cut(rest, "/")
	timelineNumber, _ := strconv.ParseUint(suffix, 10, 64)
	return registry.Country(country), timelineNumber
}

// Text returns the checkpoint body that the log signs: origin, size and root, as C2SP tlog-checkpoint specifies.
func (c Checkpoint) Text() string {
	return string(log.Checkpoint{Origin: c.Origin, Size: uint64(c.Size), Hash: c.Root[:]}.Marshal())
}

// ParseCheckpoint parses the origin, size and root of a signed checkpoint, without verifying any signature. The error's kind is
// Unverifiable.
func ParseCheckpoint(signedNote string) (Checkpoint, error) {
	text := signedNote[:strings.LastIndex(signedNote, "\n\n")+1]
	name, _, _ := strings.Cut(text, "\n")
	var c log.Checkpoint
	if _, err := c.Unmarshal([]byte(text)); err != nil || string(c.Marshal()) != text {
		// Reject extension lines, because witnesses do not compare them.
		return Checkpoint{}, wrong("checkpoint of %.80s: expected three lines: origin, size and root", name)
	}
	if len(c.Hash) != len(merkle.Hash{}) || c.Size == 0 || c.Size > math.MaxInt64 {
		return Checkpoint{}, wrong("checkpoint of %.80s: size %d and a root of %d bytes: no log with a seal has them", name, c.Size, len(c.Hash))
	}
	return Checkpoint{Origin: name, Size: int64(c.Size), Root: merkle.Hash(c.Hash), Note: signedNote}, nil
}

// SealProof returns the value for Bundle.Log. inclusionProof proves that the seal is the last leaf of c.
func (c Checkpoint) SealProof(inclusionProof []merkle.Hash) string {
	p := tlogproof.TLogProof{Index: uint64(c.Size - 1), Checkpoint: []byte(c.Note)}
	for _, h := range inclusionProof {
		p.Hashes = append(p.Hashes, h)
	}
	return string(p.Marshal())
}

// Checkpoint parses the bundle's checkpoint with ParseCheckpoint, without verifying it.
func (b *Bundle) Checkpoint() (Checkpoint, error) {
	_, signed, _ := strings.Cut(b.Log, "\n\n")
	return ParseCheckpoint(signed)
}

// ErrOtherRoot means that a stored log is intact, but its root hash at the given size differs from the expected hash.
var ErrOtherRoot = errors.New("the stored log has another root hash than expected")

// Extends checks that c is consistent with an older checkpoint of the same origin. The tiles are those of c's log, and need not
// be trusted. An error from reading a tile is returned unchanged. All other errors are of kind Unverifiable.
func (c Checkpoint) Extends(older Checkpoint, tiles merkle.Tiles) error {
	switch {
	case c.Origin != older.Origin:
		return wrong("the checkpoint is of the log %s: expected %s", c.Origin, older.Origin)
	case c.Size < older.Size:
		return wrong("the log %s has shrunk from %d to %d entries", c.Origin, older.Size, c.Size)
	case c.Size == older.Size && c.Root != older.Root:
		return wrong("the log %s has forked: two checkpoints of size %d have the roots %s and %s", c.Origin, c.Size, older.Root, c.Root)
	case c.Size == older.Size:
		return nil
	}

	p, err := c.Prefix(older.Size, tiles)
	if err == nil && p.Root != older.Root {
		return wrong("the log %s has forked: its first %d entries are not those of the earlier checkpoint", c.Origin, older.Size)
	}
	return err
}

// Prefix describes the first Size leaves of a log, with a proof that the log extends them.
type Prefix struct {
	Size             int64         `json:"size"`
	Root             merkle.Hash   `json:"root"`
	ConsistencyProof []merkle.Hash `json:"growth"` // proves that the whole log extends the prefix (RFC 6962)
}

// Prefix returns the root and consistency proof for the first prefixSize leaves of the log, where 1 <= prefixSize <= c.Size. The
// tiles are those of c's log, and need not be trusted. An error from reading a tile is returned unchanged. All other errors are
// of kind Unverifiable.
func (c Checkpoint) Prefix(prefixSize int64, tiles merkle.Tiles) (Prefix, error) {
	p := Prefix{Size: prefixSize, Root: c.Root}
	if prefixSize == c.Size {
		return p, nil
	}

	var part merkle.Log
	whole, err := merkle.OpenLog(c.Size, tiles)
	if err == nil {
		p.ConsistencyProof, err = whole.ProveConsistency(prefixSize, tiles)
	}
	if err == nil {
		part, err = merkle.OpenLog(prefixSize, tiles)
	}
	p.Root = part.Root()

	if errors.Is(err, merkle.Damaged) || err == nil && !c.BeginsWith(p) {
		return p, wrong("the tiles of the log %s do not fit its checkpoint of size %d", c.Origin, c.Size)
	}
	return p, err
}

// BeginsWith reports whether p's consistency proof shows that c's log begins with p.
func (c Checkpoint) BeginsWith(p Prefix) bool {
	return merkle.CheckConsistency(p.ConsistencyProof, c.Size, c.Root, p.Size, p.Root) == nil
}
