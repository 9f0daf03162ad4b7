package merkle

import (
	"fmt"
	"math/bits"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// maxSize is far above the size of any real log. It protects tlog's functions, which loop forever for sizes above 2^62.
const maxSize = 1 << 60

// Log is the log's Merkle tree at one size. It holds at most 63 hashes, which is just enough to append leaves and to compute the
// root. The zero Log is empty. A Log is immutable, so it is safe for concurrent use. Append returns a new Log, and the old one
// stays valid.
type Log struct {
	size int64
	// edge holds the roots of the largest full subtrees, from left to right. There is one root for each set bit of the log size.
	edge []Hash
}

// Tiles reads the hashes of a log.
type Tiles interface {
	// Tile returns the hashes of t, 32 bytes each. If t is a partial tile, the result may have more hashes than t's width.
	// t.Level is never EntriesLevel.
	Tile(t Tile) ([]byte, error)
}

// TileSegment is a run of hashes that one Append added to a tile. A tile is the concatenation of its segments.
type TileSegment struct {
	Level  int
	Index  int64  // the tile's index
	At     int    // position of the first hash within the tile, 0 to 255
	Hashes []byte // 32 bytes each
}

// OpenLog loads the log at the given size from its tiles. The caller must compare the result's root with the known root. The
// error's kind is Invalid for a size out of range, and Damaged if a tile is too short.
func OpenLog(size int64, tiles Tiles) (Log, error) {
	if size < 0 || size > maxSize {
		return Log{}, errorf(Invalid, "the log size %d is out of range: it is negative or too large", size)
	}
	l := Log{size: size}
	_, err := tlog.TreeHash(size, tlog.HashReaderFunc(func(indexes []int64) (_ []Hash, err error) {
		l.edge, err = tileHashReader{tiles}.ReadHashes(indexes) // TreeHash reads exactly the hashes that belong in l.edge
		return l.edge, err
	}))
	if err != nil {
		return Log{}, fmt.Errorf("cannot open the log at size %d: %w", size, err)
	}
	return l, nil
}

// Size returns the number of leaves.
func (l Log) Size() int64 { return l.size }

// Root returns the root of the log as RFC 6962 defines it.
func (l Log) Root() Hash {
	if l.size == 0 {
		root, _ := tlog.TreeHash(0, nil) // reads nothing
		return root
	}
	last := len(l.edge) - 1
	root := l.edge[last]
	for _, left := range slices.Backward(l.edge[:last]) {
		root = tlog.NodeHash(left, root)
	}
	return root
}

// Append returns the log extended by leaves, and the tile segments that the caller must store. It reads no tiles.
func (l Log) Append(leaves ...Leaf) (Log, []TileSegment) {
	var segments []TileSegment
	edge := append(make([]Hash, 0, bits.Len64(uint64(l.size+int64(len(leaves))))+1), l.edge...)
	// For each tile level, open[level] is 1 plus the index in "segments" of the segment that receives the level's next hash. It
	// is 0 until the level has a segment.
	open := make([]int, 0, 4)

	for _, leaf := range leaves {
		h := leaf.Hash()
		for height := 0; ; height++ {
			n := l.size >> height // h's index among the hashes at this height
			if level := height / tileHeight; height%tileHeight == 0 {
				if level == len(open) {
					open = append(open, 0)
				}
				if open[level] == 0 || n%tileWidth == 0 {
					segments = append(segments, TileSegment{Level: level, Index: n / tileWidth, At: int(n % tileWidth)})
					open[level] = len(segments)
				}
				p := &segments[open[level]-1]
				p.Hashes = append(p.Hashes, h[:]...)
			}

			if n%2 == 0 {
				break
			}
			h = tlog.NodeHash(edge[len(edge)-1], h)
			edge = edge[:len(edge)-1]
		}
		edge = append(edge, h)
		l.size++
	}

	l.edge = edge
	return l, segments
}

// ProveInclusion returns the inclusion proof for the leaf at the given index. CheckInclusion verifies such a proof. The error's
// kind is Invalid if there is no such leaf, and Damaged if the tiles do not match the root.
func (l Log) ProveInclusion(leafIndex int64, tiles Tiles) ([]Hash, error) {
	if leafIndex < 0 || leafIndex >= l.size {
		return nil, errorf(Invalid, "leaf %d is out of range for a log of %d leaves", leafIndex, l.size)
	}

	r := tileHashReader{tiles}
	proof, err := tlog.ProveRecord(l.size, leafIndex, r)
	if err != nil {
		return nil, fmt.Errorf("cannot build the proof for log entry %d: %w", leafIndex, err)
	}

	leaf, err := r.ReadHashes([]int64{tlog.StoredHashIndex(0, leafIndex)})
	if err != nil {
		return nil, fmt.Errorf("cannot build the proof for log entry %d: %w", leafIndex, err)
	}
	if tlog.CheckRecord(proof, l.size, l.Root(), leafIndex, leaf[0]) != nil {
		return nil, errorf(Damaged, "the stored log is damaged: its hashes do not match its root hash at size %d, "+
			"so leaf %d cannot be proved",
			l.size, leafIndex)
	}
	return proof, nil
}

// ProveConsistency returns the consistency proof from an earlier size to the log's current size. CheckConsistency verifies such a
// proof. The error's kind is Invalid if oldSize is below 1 or above the log's size, and Damaged if the tiles do not match the
// root.
func (l Log) ProveConsistency(oldSize int64, tiles Tiles) ([]Hash, error) {
	if oldSize < 1 || oldSize > l.size {
		return nil, errorf(Invalid, "cannot prove that the log grew from size %d to %d: the old size must be 1 to %d",
			oldSize, l.size, l.size)
	}

	old, err := OpenLog(oldSize, tiles)
	if err != nil {
		return nil, err
	}
	proof, err := tlog.ProveTree(l.size, oldSize, tileHashReader{tiles})
	if err != nil {
		return nil, fmt.Errorf("cannot prove that the log grew from size %d: %w", oldSize, err)
	}

	if tlog.CheckTree(proof, l.size, l.Root(), oldSize, old.Root()) != nil {
		return nil, errorf(Damaged, "the stored log is damaged: its hashes do not match its root hash at size %d, "+
			"so its consistency with size %d cannot be proved", l.size, oldSize)
	}
	return proof, nil
}

// CheckInclusion verifies an inclusion proof. The proof must show that the log with this size and root has the given leaf at the
// given index. The error's kind is Unproven.
func CheckInclusion(proof []Hash, logSize int64, root Hash, leafIndex int64, leaf Leaf) error {
	if logSize > maxSize || tlog.CheckRecord(proof, logSize, root, leafIndex, leaf.Hash()) != nil {
		return errorf(Unproven, "the Merkle proof is invalid: it does not prove that entry %d is in the log of size %d", leafIndex, logSize)
	}
	return nil
}

// CheckConsistency verifies a consistency proof. The proof must show that the log with newSize and newRoot extends the log with
// oldSize and oldRoot. The error's kind is Unproven. The check always fails if oldSize is 0. That case needs no proof, because
// every log extends the empty log.
func CheckConsistency(proof []Hash, newSize int64, newRoot Hash, oldSize int64, oldRoot Hash) error {
	if newSize > maxSize || tlog.CheckTree(proof, newSize, newRoot, oldSize, oldRoot) != nil {
		return errorf(Unproven, "the consistency proof is invalid: "+
			"it does not show that the log of size %d is the beginning of the log of size %d", oldSize, newSize)
	}
	return nil
}

// ClaimedOldRoot returns the root that a consistency proof claims for the first oldSize leaves. The caller must still verify the
// proof with that root. If oldSize is a power of two, the proof does not contain the old root, and the result is meaningless.
func ClaimedOldRoot(proof []Hash, size, oldSize int64) Hash {
	last := len(proof) - 1
	switch {
	case last < 0 || oldSize < 1 || oldSize > size:
		return Hash{}
	case oldSize == size:
		return proof[0]
	}
	left := int64(1) << (bits.Len64(uint64(size-1)) - 1)
	if oldSize <= left {
		return ClaimedOldRoot(proof[:last], left, oldSize)
	}
	return tlog.NodeHash(proof[last], ClaimedOldRoot(proof[:last], size-left, oldSize-left))
}

// tileHashReader implements tlog.HashReader on top of tiles. tlog numbers the hashes of all levels in a single sequence.
type tileHashReader struct{ tiles Tiles }

func (r tileHashReader) ReadHashes(indexes []int64) ([]Hash, error) {
	hashes := make([]Hash, len(indexes))
	for i, index := range indexes {
		at := tlog.TileForIndex(tileHeight, index)
		data, err := r.tiles.Tile(Tile{at.L, at.N, at.W})
		if err != nil {
			return nil, err
		}
		if hashes[i], err = tlog.HashFromTile(at, data, index); err != nil {
			return nil, errorf(Damaged, "tile %s: %v", Tile{at.L, at.N, at.W}.Path(), err)
		}
	}
	return hashes, nil
}
