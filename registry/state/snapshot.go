package state

import (
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// snapshots tracks Pebble's open read snapshots, so that CompactErased can wait for the ones that can still read erased
// data. Snapshots are counted in generations, and each call of endGeneration starts a new one.
type snapshots struct {
	mu  sync.Mutex
	gen *sync.WaitGroup // counts the open snapshots of the current generation; nil before the first
}

// snapshot is a Pebble snapshot that is counted in the generation gen.
type snapshot struct {
	*pebble.Snapshot
	gen *sync.WaitGroup
}

// snapshot opens a consistent view of all rows. Close it soon, because it blocks CompactErased.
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

// endGeneration ends the current generation, and returns a WaitGroup that is done when all its snapshots are closed.
func (s *snapshots) endGeneration() *sync.WaitGroup {
	s.mu.Lock()
	defer s.mu.Unlock()
	gen := s.gen
	s.gen = nil
	if gen == nil {
		gen = new(sync.WaitGroup)
	}
	return gen
}
