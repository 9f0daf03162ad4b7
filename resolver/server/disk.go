package server

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
)

// This file handles a full or failing disk. Pebble retries a failed flush or compaction immediately and indefinitely, and
// pebble.Open waits for a flush. Without this code, a resolver would spin, or hang at startup.

// retryPause is the delay between Pebble's retries of a failed flush or compaction.
const retryPause = 250 * time.Millisecond

// backgroundErrors tracks the errors of Pebble's flushes and compactions. It is safe for concurrent use.
type backgroundErrors struct {
	log   *slog.Logger
	first chan error // receives the first error

	mu             sync.Mutex
	last           error
	failed, logged time.Time // when the last error occurred, and when one was last logged
}

// The method fail is the callback for pebble.EventListener.BackgroundError. It logs at most once a minute, and sleeps to slow
// Pebble's retries down.
func (b *backgroundErrors) fail(err error) {
	b.mu.Lock()
	b.last = err
	b.failed = time.Now()
	if time.Since(b.logged) > time.Minute {
		b.logged = b.failed
		b.log.Error("the resolver's cache has failed", "error", err)
	}
	b.mu.Unlock()

	select {
	case b.first <- err:
	default:
	}
	time.Sleep(retryPause)
}

// recent returns the latest error of the last few seconds, or nil.
func (b *backgroundErrors) recent() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	const window = 20 * retryPause // during a fault, Pebble's retries fail many times within this window
	if time.Since(b.failed) >= window {
		return nil
	}
	return b.last
}

// open is like pebble.Open, but returns at the first background error. The pebble.Open call cannot be interrupted, so it keeps
// trying in the background. If that call succeeds later, the database is closed again.
func (b *backgroundErrors) open(path string, o *pebble.Options) (*pebble.DB, error) {
	var db *pebble.DB
	opened := make(chan error, 1)
	go func() {
		var err error
		db, err = pebble.Open(path, o)
		opened <- err
	}()

	select {
	case err := <-opened:
		return db, err
	case err := <-b.first:
		go func() {
			if <-opened == nil {
				_ = db.Close() // nothing was written to the database
			}
		}()
		return nil, err
	}
}

// checkRoomToOpen fails if the disk has no room to flush the write-ahead logs into tables. Pebble would exit the process if it
// could not write its manifest. dir is the data directory, and path is the database inside it. The error's kind is Unavailable.
func checkRoomToOpen(dir, path string) error {
	const margin = 1 << 20
	need := uint64(margin)         // the loop adds the size of the largest write-ahead log
	entries, _ := os.ReadDir(path) // if this fails, pebble.Open will report why
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && filepath.Ext(entry.Name()) == ".log" {
			need = max(need, margin+uint64(info.Size()))
		}
	}

	if free, err := vfsutil.FreeBytes(dir); err == nil && free < need {
		return registry.Errorf(registry.Unavailable,
			"the disk of %s is full: it has %d KiB free, and opening the cache needs %d KiB: free some space", dir, free>>10, need>>10)
	}
	return nil
}
