package resolver

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// stalledDisk is a Cache whose updates wait until the "release" channel is closed.
type stalledDisk struct {
	Cache
	release chan struct{}
	updates atomic.Int64
}

func (d *stalledDisk) Update(s Shelf, k Key, change func([]byte) []byte) error {
	d.updates.Add(1)
	<-d.release
	return d.Cache.Update(s, k, change)
}

// All swaps expect the same old value, which is nil for an absent key. A swap that waits for its turn still honours its deadline.
func TestOnlyOneConcurrentSwapSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &stalledDisk{Cache: NewMemory(1), release: make(chan struct{})}
		s := newStore(disk, false).forCountry("xa", nil)

		// Six swaps compete for one key while the disk is stalled.
		var won atomic.Int64
		for i := range 6 {
			go func() {
				if done, err := s.compareAndSwap(t.Context(), Logs, keyOf("xa"), nil, i); err != nil {
					t.Errorf("swap %d: %v", i, err)
				} else if done {
					won.Add(1)
				}
			}()
		}
		synctest.Wait()

		// A seventh swap gives up at its deadline.
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.compareAndSwap(ctx, Logs, keyOf("xa"), nil, 6); !errors.Is(err, Unreachable) {
			t.Errorf("swap past its deadline: got %v, want %v", err, Unreachable)
		}

		// Only the winner writes to the disk.
		close(disk.release)
		synctest.Wait()
		if won.Load() != 1 || disk.updates.Load() != 1 {
			t.Errorf("%d swaps have won, with %d updates, want 1 and 1", won.Load(), disk.updates.Load())
		}
	})
}
