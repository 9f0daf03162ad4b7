package state

import (
	"context"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// The type snapshots tracks Pebble's open read snapshots. A snapshot may still be able to read erased data, and the erasure scrub
// must wait until such snapshots are closed. Each call of awaitOpen starts a new generation of snapshots, so that it does not
// wait for those opened after the call.
type snapshots struct {
	mu  sync.Mutex
	gen *sync.WaitGroup // counts the open snapshots of the current generation (nil until the generation has one)

	// This channel is closed once all snapshots of the earlier generations have been closed. It is nil at first.
	ended chan struct{}
}

// The type snapshot wraps a Pebble snapshot, which is counted in the generation gen.
type snapshot struct {
	*pebble.Snapshot
	gen *sync.WaitGroup
}

// The method snapshot opens a consistent view of all rows. Close that view soon, because it blocks the erasure scrub.
func (s *Store) snapshot() snapshot {
	s.snaps.mu.Lock()
	defer s.snaps.mu.Unlock()
	if s.snaps.gen == nil {
		s.snaps.gen = new(sync.WaitGroup)
	}
	s.snaps.gen.Add(1)
	return snapshot{s.db.NewSnapshot(), s.snaps.gen}
}

func (s snapshot) close() {
	_ = s.Snapshot.Close() // fails only if it was closed before
	s.gen.Done()
}

// awaitOpen waits until all currently open snapshots are closed.
func (s *snapshots) awaitOpen(ctx context.Context) error {
	s.mu.Lock()
	gen := s.gen
	earlier := s.ended
	ended := make(chan struct{})
	s.gen = nil
	s.ended = ended
	s.mu.Unlock()

	// This goroutine outlives the call if ctx ends first. The next call then waits for it, through s.ended.
	go func() {
		defer close(ended)
		if earlier != nil {
			<-earlier
		}
		if gen != nil {
			gen.Wait()
		}
	}()

	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
