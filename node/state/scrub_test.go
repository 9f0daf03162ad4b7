package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/pebbledisk"
)

// These tests cover the erasure scrub, which compacts Pebble's tables until no file contains the bytes of an erased row.

func allQueuedKeys(s *Store) ([][]byte, error) {
	keys, _, err := s.queuedKeys(0, s.LastErasureIndex(), math.MaxInt)
	return keys, err
}

// The constant scale is the factor by which a scaledStore's tables and levels are smaller than a real store's.
const scale = 1024

// scaledStore is a store with scaled-down Pebble tables. A few megabytes of data then fill as many levels as a few gigabytes
// would in a real store. The rows of a scaledStore are filler, not records.
type scaledStore struct {
	*Store
	t   *testing.T
	fs  vfs.FS
	rng *rand.ChaCha8
}

func newScaledStore(t *testing.T, fs vfs.FS) *scaledStore {
	s := &scaledStore{t: t, rng: rand.NewChaCha8([32]byte{})}
	s.open(fs)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// The method open replaces the Pebble database of a new store. The replacement is on fs, and has scaled-down, uncompressed
// tables.
func (s *scaledStore) open(fs vfs.FS) {
	s.Store = openMem(s.t, vfs.NewMem())
	must(s.t, s.db.Close())
	s.fs = fs
	s.Store.fs = fs
	s.disk = pebbledisk.New(fs, s.dir, false, func(error) {})

	o := Options{FS: fs, CacheBytes: 8 << 20, MemTableBytes: 256 << 10}.withDefaults().pebble(s.disk)
	defer o.Cache.Unref()
	s.scrub.events.listen(o.EventListener)
	o.LBaseMaxBytes /= scale

	for i := range o.Levels {
		o.TargetFileSizes[i] /= scale
		o.Levels[i].Compression = func() *sstable.CompressionProfile { return sstable.NoCompression }
	}

	var err error
	s.db, err = pebble.Open("state", o)
	must(s.t, err)
	must(s.t, s.load())
	must(s.t, s.loadPass())
}

// The method write adds rows with random keys, and returns the keys.
func (s *scaledStore) write(count int, text string) (keys [][]byte) {
	for range count {
		key := append([]byte{spaceOperation}, be64(s.rng.Uint64())...)
		must(s.t, s.db.Set(key, fmt.Appendf(nil, "%300s", text), pebble.NoSync))
		keys = append(keys, key)
	}
	return keys
}

// erase deletes each key and queues it for the erasure scrub, each under its own Raft index. As in earlier releases, the queue
// rows have no timestamp.
func (s *scaledStore) erase(keys [][]byte) {
	applied := s.visible.Load().applied
	for _, key := range keys {
		applied.Index++
		must(s.t, s.db.Delete(key, pebble.NoSync))
		must(s.t, s.db.Set(scrubKey(applied.Index, key), nil, pebble.NoSync))
	}

	applied.Erasure = applied.Index
	value, err := encodeRow(&applied)
	must(s.t, err)
	must(s.t, s.db.Set(keyApplied, value, pebble.NoSync))
	must(s.t, s.load())
	must(s.t, s.Flush())
}

// filesHold reports whether any database file contains text. It must be called in a synctest bubble.
func (s *scaledStore) filesHold(text string) bool {
	synctest.Wait()
	names, err := s.fs.List("state")
	must(s.t, err)

	for _, name := range names {
		file, err := s.fs.Open(s.fs.PathJoin("state", name))
		must(s.t, err)
		content, err := io.ReadAll(file)
		must(s.t, errors.Join(err, file.Close()))
		if bytes.Contains(content, []byte(text)) {
			return true
		}
	}
	return false
}

// The erasure scrub removes erased values from all files and keeps the other rows, even across crashes. No single compaction
// reads more than a quarter of the store. In total, the scrub writes at most three times the store's size, and at most 1 MiB per
// erasure.
func TestScrubRemovesErasedValuesInSmallSteps(t *testing.T) {
	t.Parallel()
	for _, erased := range []int{3, maxSelectiveRows + 100} {
		synctest.Test(t, func(t *testing.T) {
			fs := vfs.NewCrashableMem()
			s := newScaledStore(t, fs)
			secrets := s.write(erased, "secret")
			kept := s.write(12_000, "stays")

			reader := s.snapshot() // while this snapshot is open, compactions keep the erased values
			s.erase(secrets)
			s.write(1000, "stays")
			synctest.Wait()

			reader.close()
			if !s.filesHold("secret") {
				t.Fatal("no file has the secret before the scrub")
			}

			stateBytes := s.db.Metrics().Total().TablesSize

			// Scrub step by step, with writes in between and a crash after every tenth step.
			var written, largest uint64
			count := func() {
				written += s.ScrubStatus().CompactedBytes
				largest = max(largest, s.ScrubStatus().LargestCompaction)
			}

			must(t, s.BeginScrub(t.Context(), 1))
			for step := 1; s.ScrubStatus().Running; step++ {
				synctest.Wait() // wait, so that the scrub's byte counts exclude Pebble's own compactions
				must(t, s.RunNextScrubStep(t.Context()))
				s.write(5, "stays")
				if step%10 == 0 {
					count()
					fs = fs.CrashClone(vfs.CrashCloneCfg{})
					must(t, s.Close())
					s.open(fs)
				}
			}

			count()

			t.Logf("%d erasures in %d bytes: wrote %d, largest compaction %d", erased, stateBytes, written, largest)
			if s.filesHold("secret") {
				t.Errorf("%d erasures: a file still has the secret", erased)
			}
			if limit := uint64(stateBytes / 4); largest == 0 || largest > limit {
				t.Errorf("%d erasures: the largest compaction read %d bytes, want 1 to %d", erased, largest, limit)
			}
			if limit := min(3*uint64(stateBytes), uint64(erased)<<20); written > limit {
				t.Errorf("%d erasures: the scrub wrote %d bytes, want at most %d", erased, written, limit)
			}

			for _, key := range kept {
				if found, err := (committed{s.db}).view(key, func([]byte) error { return nil }); !found {
					t.Fatalf("%d erasures: the row %x is lost: %v", erased, key, err)
				}
			}
		})
	}
}

// A pass of the erasure scrub covers only the erasures made before it started. Here erasure 1 precedes the pass, so only erasure
// 2 stays queued.
func TestErasureDuringScrubIsQueuedForNextScrub(t *testing.T) {
	t.Parallel()
	s := newScaledStore(t, vfs.NewMem())
	keys := s.write(1, "secret")
	s.erase(keys)
	must(t, s.BeginScrub(t.Context(), 1))
	s.erase(keys)

	for s.ScrubStatus().Running {
		must(t, s.RunNextScrubStep(t.Context()))
	}

	must(t, s.DequeueErasures(t.Context(), s.LastErasureIndex()))
	if index, _, err := s.OldestQueuedErasure(); index != 2 {
		t.Errorf("the oldest queued erasure is %d (%v), want 2", index, err)
	}
}

// The scrub must not report success while a table file with the erased value cannot be deleted.
func TestScrubFailsIfObsoleteSSTableCannotBeDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var failing atomic.Bool
		s := newScaledStore(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if failing.Load() && op.Kind == errorfs.OpRemove && strings.HasSuffix(op.Path, ".sst") {
				return syscall.EPERM
			}
			return nil
		})))

		keys := s.write(1, "secret")
		must(t, s.Flush())

		failing.Store(true)
		s.erase(keys)
		if err := s.CompactErased(t.Context()); !errors.Is(err, syscall.EPERM) || s.ScrubStatus().ScrubbedIndex != 0 {
			t.Fatalf("got %v and %+v, want the error of the deletion and no progress", err, s.ScrubStatus())
		}

		failing.Store(false)
		must(t, s.CompactErased(t.Context()))
		if s.filesHold("secret") {
			t.Error("a file still has the secret after deletions work again")
		}
	})
}

// A snapshot taken before an erasure can still read the erased value. Every attempt to scrub must therefore wait until the
// snapshot is closed.
func TestEveryScrubAttemptWaitsForOpenSnapshot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newScaledStore(t, vfs.NewMem())
		keys := s.write(1, "secret")
		reader := s.snapshot()
		defer reader.close()
		s.erase(keys)

		for attempt := range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			err := s.BeginScrub(ctx, 1)
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("attempt %d: got %v, want a timeout", attempt, err)
			}
		}
	})
}

// While one compaction is stuck on slow reads, a hundred flushes must complete without a Pebble write stall.
func TestSlowCompactionDoesNotStallWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var oldTables atomic.Pointer[[]string]
		s := newScaledStore(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			old := oldTables.Load()
			if old != nil && op.Kind == errorfs.OpFileReadAt && slices.Contains(*old, path.Base(op.Path)) {
				time.Sleep(time.Hour)
			}
			return nil
		})))

		s.write(300, "stays")
		must(t, s.Flush())
		synctest.Wait()
		names, err := s.fs.List("state")
		must(t, err)
		oldTables.Store(&names)

		began := time.Now()
		for range 100 {
			s.write(10, "stays")
			must(t, s.Flush())
		}

		if waited := time.Since(began); waited > 0 {
			t.Errorf("writes waited %v for the compaction", waited)
		}
		oldTables.Store(nil)
	})
}
