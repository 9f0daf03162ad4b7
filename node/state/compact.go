package state

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/internal/pebbledisk"
)

// Compact runs a full compaction, so that the files hold only live data. This takes minutes for a million records. Reads and
// ApplyBatch continue meanwhile. Pebble's background compactions reach the same result eventually.
func (s *Store) Compact(ctx context.Context) error {
	if err := s.Flush(); err != nil {
		return err
	}
	if err := s.db.Compact(ctx, []byte{0}, []byte{0xff}, true); err != nil {
		return fmt.Errorf("cannot compact the state: %w", pebbledisk.WrapFileError(err))
	}
	return nil
}
