package state

import (
	"context"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// snapshots tracks Pebble's open read snapshots, so that a scrub can wait for the ones that can still read erased
// data. Snapshots are counted in generations, and each call of awaitOpen starts a new one.
type snapshots struct {
	mu  sync.Mutex
	gen *sync.WaitGroup // counts the open snapshots of the current generation; nil before the first

	ended chan struct{} // closed when all snapshots of earlier generations are; nil before the first
}

// snapshot is a Pebble snapshot that is counted in the generation gen.
type snapshot struct {
	*pebble.Snapshot
	gen *sync.WaitGroup
}

// snapshot opens a consistent view of all rows. Close it soon, because it blocks a scrub.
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

// awaitOpen waits until the snapshots that are open now are closed.
func (s *snapshots) awaitOpen(ctx context.Context) error {
	s.mu.Lock()
	gen := s.gen
	earlier := s.ended
	ended := make(chan struct{})
	s.gen = nil
	s.ended = ended
	s.mu.Unlock()

	// If ctx ends first, the next call waits for this goroutine.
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
