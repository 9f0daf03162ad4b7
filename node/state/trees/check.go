package trees

import (
	"bytes"
	"context"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// VerifyStored rebuilds the Merkle log from the log entries and the map from the map's rows, and compares both with what is
// stored. If the log ends in a seal, the map's root must also match the root in that seal. Last, VerifyStored verifies the links,
// which are intermediate hashes stored to speed up proofs.
//
// The readLeaves function must return at least one leaf, beginning at the given position. The contents of r must not change
// during the call.
func VerifyStored(ctx context.Context, r pebble.Reader, readLeaves func(firstPosition int64) ([]merkle.Leaf, error)) error {
	stored, err := Load(r)
	if err != nil {
		return err
	}

	var rebuilt merkle.Log
	var last merkle.Leaf
	for rebuilt.Size() < stored.Log.Size() {
		if err := ctx.Err(); err != nil {
			return err
		}

		leaves, err := readLeaves(rebuilt.Size())
		if err != nil {
			return err
		}
		leaves = leaves[:min(int64(len(leaves)), stored.Log.Size()-rebuilt.Size())]
		if len(leaves) == 0 {
			return fmt.Errorf("the database is inconsistent: the log's Merkle tree has %d leaves, but the log has only %d entries",
				stored.Log.Size(), rebuilt.Size())
		}

		var pieces []merkle.TileSegment
		rebuilt, pieces = rebuilt.Append(leaves...)
		last = leaves[len(leaves)-1]
		for _, p := range pieces {
			if err := checkPiece(r, p); err != nil {
				return err
			}
		}
	}

	if err := stored.checkMap(ctx, r, last); err != nil {
		return err
	}
	return stored.checkLinks(ctx, r)
}

// checkPiece checks that the stored tile contains the rebuilt hashes p.Hashes, beginning with hash number p.At.
func checkPiece(r pebble.Reader, p merkle.TileSegment) error {
	tile := merkle.Tile{Level: p.Level, Index: p.Index, Width: p.At + len(p.Hashes)/len(merkle.Hash{})}
	hashes, err := TileReader{r}.Tile(tile)
	if err != nil {
		return err
	}

	from := p.At * len(merkle.Hash{})
	if len(hashes) < from+len(p.Hashes) || !bytes.Equal(hashes[from:][:len(p.Hashes)], p.Hashes) {
		return fmt.Errorf("the database is inconsistent: the hash block %s of the log does not match the log's entries", tile.Path())
	}
	return nil
}

// cancelableRows wraps a merkle.Rows iterator, so that Next fails once ctx has ended.
type cancelableRows struct {
	rows
	ctx context.Context
}

func (s cancelableRows) Next() (merkle.Key, merkle.Row, error) {
	if err := s.ctx.Err(); err != nil {
		return merkle.Key{}, nil, err
	}
	return s.rows.Next()
}

// checkMap rebuilds the map from its rows, and compares the root with that of t.Map. If the log's last leaf is a seal, the root
// must also match the one in that seal.
func (t Trees) checkMap(ctx context.Context, r pebble.Reader, last merkle.Leaf) error {
	rows, err := openRows(r)
	if err != nil {
		return err
	}
	defer rows.close()

	rebuilt, err := merkle.BuildMap(t.Map.LogSize(), cancelableRows{rows, ctx}, nil)
	switch {
	case err != nil:
		return fmt.Errorf("cannot rebuild the Merkle map: %w", err)
	case rebuilt.Root() != t.Map.Root():
		return fmt.Errorf("the database is inconsistent: the Merkle map at log size %d has the root %s, but its rows hash to %s",
			t.Map.LogSize(), t.Map.Root(), rebuilt.Root())
	case t.Log.Size() > 0 && last.Type() == merkle.TypeSeal && merkle.Hash(last.Subject()) != rebuilt.Root():
		return fmt.Errorf("the database is inconsistent: the Merkle map at log size %d has the root %s, but the log records %s",
			t.Map.LogSize(), rebuilt.Root(), merkle.Hash(last.Subject()))
	}
	return nil
}
