package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
)

// ForEachRow passes every replicated row of one snapshot to the visit callback, in key order. The key and the value are valid
// only until the callback returns.
func (s *Store) ForEachRow(ctx context.Context, visit func(key, value []byte) error) error {
	snap := s.snapshot()
	defer snap.close()
	return scan(ctx, snap.Snapshot, visit)
}

func scan(ctx context.Context, r pebble.Reader, f func(key, value []byte) error) error {
	it, err := r.NewIter(nil)
	if err != nil {
		return fmt.Errorf("cannot scan the state: %w", err)
	}

	n := 0
	for it.First(); it.Valid() && err == nil; it.Next() {
		if replicated(it.Key()[0]) {
			err = f(it.Key(), it.Value())
		}
		n++
		if n%1024 == 0 && err == nil {
			err = ctx.Err()
		}
	}
	if err := errors.Join(err, pebbledisk.WrapFileError(it.Close())); err != nil {
		return fmt.Errorf("cannot scan the state: %w", err)
	}
	return nil
}

// VerifyContent checks the integrity of the whole state. It recomputes three things and compares each with its stored value: the
// content hash (the sum of the hashes of all replicated rows), the log's Merkle tree, and the Merkle map of the records. This
// takes minutes for a large state. VerifyContent reads from a snapshot, so it blocks nothing except the erasure scrub.
func (s *Store) VerifyContent(ctx context.Context) error {
	snap := s.snapshot()
	defer snap.close()

	var applied appliedRow
	_, err := committed{snap.Snapshot}.view(keyApplied, func(v []byte) error { return decodeRow(v, &applied) })
	if err != nil {
		return fmt.Errorf("verify the state: %w", err)
	}

	var sum contentHash
	var h [32]byte
	var scratch []byte
	err = scan(ctx, snap.Snapshot, func(key, value []byte) error {
		h, scratch = rowHash(scratch, key, value)
		sum.add(h)
		return nil
	})
	if err != nil {
		return err
	}
	if sum.bytes() != applied.Content {
		return fmt.Errorf("verify the state at index %d: the database is damaged: the checksum of the rows is %x, "+
			"but the recorded checksum is %x",
			applied.Index, sum.bytes(), applied.Content)
	}

	if err := verifyLog(ctx, snap.Snapshot); err != nil {
		return fmt.Errorf("verify the log at index %d: %w", applied.Index, err)
	}
	return nil
}
