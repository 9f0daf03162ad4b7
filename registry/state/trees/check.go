package trees

import (
	"bytes"
	"context"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// Check makes the log anew from the journal, and the map from its rows. It compares them with what is stored.
// journal returns the next leaves of the journal from a position on, at least one. What r shows must not
// change meanwhile. If the log ends in a seal, the map must also have the root that this seal names.
func Check(ctx context.Context, r pebble.Reader, journal func(from int64) ([]merkle.Leaf, error)) error {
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
		leaves, err := journal(rebuilt.Size())
		if err != nil {
			return err
		}
		leaves = leaves[:min(int64(len(leaves)), stored.Log.Size()-rebuilt.Size())]
		if len(leaves) == 0 {
			return fmt.Errorf("the database is inconsistent: the log has %d leaves, but the journal has only %d entries",
				stored.Log.Size(), rebuilt.Size())
		}
		var pieces []merkle.Piece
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

func checkPiece(r pebble.Reader, p merkle.Piece) error {
	tile := merkle.Tile{Level: p.Level, Index: p.Index, Width: p.At + len(p.Hashes)/len(merkle.Hash{})}
	hashes, err := Tiles{r}.Tile(tile)
	if err != nil {
		return err
	}
	from := p.At * len(merkle.Hash{})
	if len(hashes) < from+len(p.Hashes) || !bytes.Equal(hashes[from:][:len(p.Hashes)], p.Hashes) {
		return fmt.Errorf("the database is inconsistent: the hash block %s of the log does not match the journal", tile.Path())
	}
	return nil
}

// stoppable are rows whose Next returns the error of ctx once ctx has ended.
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

func (t Trees) checkMap(ctx context.Context, r pebble.Reader, last merkle.Leaf) error {
	rows, err := openRows(r)
	if err != nil {
		return err
	}
	defer rows.close()
	rebuilt, err := merkle.BuildMap(t.Map.Size(), cancelableRows{rows, ctx}, nil)
	switch {
	case err != nil:
		return fmt.Errorf("cannot rebuild the Merkle map: %w", err)
	case rebuilt.Root() != t.Map.Root():
		return fmt.Errorf("the database is inconsistent: the Merkle map at log size %d has the root %s, but its rows hash to %s",
			t.Map.Size(), t.Map.Root(), rebuilt.Root())
	case t.Log.Size() > 0 && last.Type() == merkle.TypeSeal && merkle.Hash(last.Subject()) != rebuilt.Root():
		return fmt.Errorf("the database is inconsistent: the Merkle map at log size %d has the root %s, but the log records %s",
			t.Map.Size(), rebuilt.Root(), merkle.Hash(last.Subject()))
	}
	return nil
}
