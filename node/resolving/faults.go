package resolving

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// This file tells /readyz whether the store can be read. A resolver that is not ready gets no look-ups, so each check
// notices by itself when its fault has ended.

// remedy is the advice for damage in records/. The resolver does not follow it by itself, since counts are lost.
const remedy = "only records/ must go: move it away, and keep logs/, evidence/ and zone/. The resolver then still refuses " +
	"a log that is rolled back, but forgets what it has proved of each record"

// filesCheckedFor is how long a check of the files is repeated without reading them: /readyz has no rate limit.
const filesCheckedFor = time.Second

// faults has what is known to be wrong with a store. It is safe for concurrent use.
type faults struct {
	damage atomic.Pointer[error]  // of one of Pebble's files
	unread atomic.Pointer[[]byte] // the key of the last row that could not be read

	mu      sync.Mutex // held while the files are read, so that only one caller does
	checked time.Time
	files   error
}

// noteDamage is pebble.EventListener.DataCorruption.
func (f *faults) noteDamage(i pebble.DataCorruptionInfo) {
	f.damage.Store(new(fmt.Errorf("%s is damaged: stop the resolver; %s", filepath.Base(i.Path), remedy)))
}

// checkReadable returns why look-ups fail to read the store, or nil.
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

// checkFiles reads the checkpoints and the evidence.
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
