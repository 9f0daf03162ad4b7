package state

import (
	"context"
	"fmt"
)

// Compact rewrites all files, so that they hold only what the state needs. Pebble would get there by itself
// in time. It takes minutes for a million records. Reads and Apply go on meanwhile.
func (s *Store) Compact(ctx context.Context) error {
	if err := s.Flush(); err != nil {
		return err
	}
	if err := s.db.Compact(ctx, []byte{0}, []byte{0xff}, true); err != nil {
		return fmt.Errorf("cannot compact the state: %w", plainError(err))
	}
	return nil
}
