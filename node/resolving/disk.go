package resolving

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/registry"
)

// Pebble repeats a failed flush or compaction at once and for ever, and its Open waits for a flush. This file slows
// that down, and keeps a start from hanging.

// retryPause is the time between two attempts.
const retryPause = 250 * time.Millisecond

// background has the failures of Pebble's own work. It is safe for concurrent use.
type background struct {
	log   *slog.Logger
	first chan error // gets the first failure

	mu           sync.Mutex
	failed, told time.Time
}

// fail is pebble.EventListener.BackgroundError. It logs once a minute.
func (b *background) fail(err error) {
	b.mu.Lock()
	b.failed = time.Now()
	if time.Since(b.told) > time.Minute {
		b.told = b.failed
		b.log.Error("the resolver's cache has failed", "error", err)
	}
	b.mu.Unlock()
	select {
	case b.first <- err:
	default:
	}
	time.Sleep(retryPause)
}

// failing reports whether the attempts still fail.
func (b *background) failing() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return time.Since(b.failed) < 20*retryPause
}

// open is pebble.Open, but gives up at the first failure. Pebble cannot be interrupted, so it goes on trying until
// the process ends. If it succeeds, the database is closed.
func (b *background) open(path string, o *pebble.Options) (*pebble.DB, error) {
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
				_ = db.Close() // nothing was written to it
			}
		}()
		return nil, err
	}
}

// checkRoomToOpen refuses a disk without room to turn the write-ahead logs into tables. Pebble would end the process
// if it could not write its manifest. The error's kind is Unavailable.
func checkRoomToOpen(dir, path string) error {
	need := uint64(1 << 20)
	entries, _ := os.ReadDir(path) // Pebble reports what is wrong with it
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && filepath.Ext(entry.Name()) == ".log" {
			need = max(need, 1<<20+uint64(info.Size()))
		}
	}
	if free, err := files.Free(dir); err == nil && free < need {
		return registry.Errorf(registry.Unavailable,
			"the disk of %s is full: it has %d KiB free, and opening the cache needs %d KiB: free some space", dir, free>>10, need>>10)
	}
	return nil
}
