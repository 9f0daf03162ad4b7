package server

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/cause"
)

// This file reports to /readyz whether the resolver's store can be read. Each readiness check retries the read that failed.
// Lookups cannot show that the fault has ended, because a load balancer sends no lookups to a resolver that is not ready.

// damageAdvice tells the operator what to do if the Pebble database in records/ is corrupt. The resolver does not delete the
// database automatically, because the database is more than a cache. It also stores how many log entries the resolver has seen
// for each record. With those counts, the resolver detects a registry that later rolls a record back.
const damageAdvice = "only records/ must go: move it away, and keep logs/, evidence/ and zone/. The resolver then still refuses " +
	"a log that is rolled back, but forgets what it has proved of each record"

// filesCheckedFor is how long the result of checkFiles is cached. Without this cache, anyone could cause disk reads through
// /readyz, which has no rate limit.
const filesCheckedFor = time.Second

// faults holds the known faults of a store. It is safe for concurrent use.
type faults struct {
	damage atomic.Pointer[error]  // corruption in one of Pebble's files; cleared only by a restart
	unread atomic.Pointer[[]byte] // the key of the last row that could not be read

	mu      sync.Mutex // held while the files are read, so that only one caller reads them
	checked time.Time  // when checkFiles last read the files
	files   error      // the result of the last read of the files
}

// noteDamage is the callback for pebble.EventListener.DataCorruption. It records the corruption for the readiness check.
func (f *faults) noteDamage(i pebble.DataCorruptionInfo) {
	f.damage.Store(new(cause.FileDamaged.Errorf("%s is damaged: stop the resolver; %s", filepath.Base(i.Path), damageAdvice)))
}

// checkReadable returns an error if lookups cannot read the store.
func (s *store) checkReadable() error {
	if damage := s.faults.damage.Load(); damage != nil {
		return *damage
	}

	if key := s.faults.unread.Load(); key != nil {
		_, closer, err := s.db.Get(*key)
		if err == nil {
			err = closer.Close()
		}
		if err != nil && !errors.Is(err, pebble.ErrNotFound) {
			return fmt.Errorf("the cache directory records/ cannot be read: %w", err)
		}
		s.faults.unread.CompareAndSwap(key, nil)
	}

	return s.checkFiles()
}

// checkFiles checks that the store's files outside Pebble can be read. Those files hold the last checkpoint of each registry's
// transparency log, and the evidence against registries that have misbehaved.
func (s *store) checkFiles() error {
	f := &s.faults
	f.mu.Lock()
	defer f.mu.Unlock()
	if now := s.now(); now.Sub(f.checked).Abs() >= filesCheckedFor {
		f.checked = now
		f.files = s.Dir.Check()
	}
	return f.files
}
