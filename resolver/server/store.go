package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/resolver"
)

// store is a resolver.Cache for millions of records. A resolver.Shelf is a kind of entry, like a table. Three shelves grow with
// the number of records, and are in Pebble:
//
//   - Answers: verified results. These can be fetched again.
//   - Counts: how many log entries the resolver has seen of each record. A registry that later shows fewer has rolled the
//     record back, so a count must never be lost.
//   - Homes: the country of each passport that has moved.
//
// A key in Pebble is the first letter of the shelf, followed by the resolver's key. A value is the Unix time of the write, in
// 8 bytes, followed by the resolver's value. The other shelves (the checkpoints of the registries' logs, and evidence against
// registries) are small, and stay in plain files (resolver.Dir).
type store struct {
	resolver.Dir
	db         *pebble.DB
	now        func() time.Time
	reserve    uint64                       // Config.MinFree
	locks      [1 << 14]*semaphore.Weighted // see the method store.lock
	syncing    atomic.Int64                 // number of writes that are waiting for an fsync
	faults     faults
	background *backgroundErrors
}

func openStore(dir string, reserve uint64, now func() time.Time, log *slog.Logger) (*store, error) {
	return openStoreOn(vfs.Default, dir, reserve, now, log)
}

func openStoreOn(disk vfs.FS, dir string, reserve uint64, now func() time.Time, log *slog.Logger) (*store, error) {
	o := &pebble.Options{FS: disk, CacheSize: 64 << 20, MemTableSize: 16 << 20, Logger: pebbleLog{log},
		// With an older format, Pebble mistakes corruption in its write-ahead log for the end of that log, and drops the later
		// writes.
		FormatMajorVersion: pebble.FormatWALSyncChunks}
	const bitsPerKey = 10
	o.Levels[0].FilterPolicy = bloom.FilterPolicy(bitsPerKey)

	path := filepath.Join(dir, "records")
	s := &store{Dir: resolver.Dir(dir), now: now, reserve: reserve, background: &backgroundErrors{log: log, first: make(chan error, 1)}}
	for i := range s.locks {
		s.locks[i] = semaphore.NewWeighted(writeWeight)
	}
	o.WALMinSyncInterval = s.syncInterval
	o.EventListener = &pebble.EventListener{DataCorruption: s.faults.noteDamage, BackgroundError: s.background.fail}

	if err := checkRoomToOpen(dir, path); err != nil {
		return nil, err
	}
	db, err := s.background.open(path, o)
	if isUnwritable(err) {
		return nil, fmt.Errorf("the cache %s cannot be written: %w", path, err)
	}
	if cause.IsLocalOSError(err) {
		return nil, fmt.Errorf("open the cache %s: %w", path, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open the cache %s: %w: if it is damaged, %s", path, err, damageAdvice)
	}

	// pebble.Open creates its write-ahead log before it raises the format version. Flush, so that a new write-ahead log starts in
	// the new format.
	if _, err := db.AsyncFlush(); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	s.db = db
	return s, nil
}

// isUnwritable reports whether err is caused by a full or read-only disk or by file permissions, rather than by corruption.
func isUnwritable(err error) bool {
	full := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
	return full || errors.Is(err, syscall.EROFS) || errors.Is(err, fs.ErrPermission)
}

// rowKey returns the key in Pebble, or nil for a shelf that is stored in files.
func rowKey(s resolver.Shelf, k resolver.Key) []byte {
	if s != resolver.Answers && s != resolver.Counts && s != resolver.Homes {
		return nil
	}
	return append([]byte{s[0]}, k[:]...)
}

// The semaphore weights for store.lock. Any number of readers can hold a lock together, but a writer holds it alone.
const (
	readWeight  = 1
	writeWeight = math.MaxInt64
)

// lock takes the striped lock for k, and returns it. A writer holds the lock until its write is synced, because Pebble makes a
// write visible before that write is durable. Without the lock, a reader could act on a new count, and a crash could then lose
// that count.
//
// The lock is not a sync.RWMutex, because a writer holds it while waiting for the timer of syncInterval. Under testing/synctest,
// that timer would never fire while another goroutine is blocked on a mutex.
func (s *store) lock(k resolver.Key, weight int64) *semaphore.Weighted {
	l := s.locks[int(binary.BigEndian.Uint16(k[:]))%len(s.locks)]
	_ = l.Acquire(context.Background(), weight) // fails only if the context ends
	return l
}

// syncInterval is pebble.Options.WALMinSyncInterval. If many writes are waiting, it delays the fsync to batch them.
func (s *store) syncInterval() time.Duration {
	const manyWrites = 4
	if s.syncing.Load() < manyWrites {
		return 0
	}
	return time.Millisecond
}

func (s *store) Get(shelf resolver.Shelf, k resolver.Key) ([]byte, error) {
	key := rowKey(shelf, k)
	if key == nil {
		return s.Dir.Get(shelf, k)
	}
	l := s.lock(k, readWeight)
	defer l.Release(readWeight)
	return s.read(key)
}

func (s *store) read(key []byte) ([]byte, error) {
	value, closer, err := s.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		s.faults.unread.Store(new(bytes.Clone(key)))
		return nil, err
	}
	defer closer.Close()
	return bytes.Clone(value[8:]), nil // strip the write timestamp
}

// Update implements resolver.Cache. It waits for an fsync, except when it stores a cached response, which can be fetched again.
func (s *store) Update(shelf resolver.Shelf, k resolver.Key, change func([]byte) []byte) error {
	key := rowKey(shelf, k)
	if key == nil {
		return s.Dir.Update(shelf, k, change)
	}
	l := s.lock(k, writeWeight)
	defer l.Release(writeWeight)
	old, err := s.read(key)
	if err != nil {
		return err
	}

	value := change(old)
	switch {
	case bytes.Equal(value, old):
		return nil
	case value == nil: // synced, so that a deleted response cannot reappear after a crash
		return s.db.Delete(key, pebble.Sync)
	}
	if err := s.checkWritable(); err != nil {
		return err
	}

	row := append(binary.BigEndian.AppendUint64(nil, uint64(s.now().Unix())), value...)
	if shelf == resolver.Answers {
		return s.db.Set(key, row, pebble.NoSync)
	}
	s.syncing.Add(1)
	defer s.syncing.Add(-1)
	return s.db.Set(key, row, pebble.Sync)
}

// check returns an error if the store cannot be read or written.
func (s *store) check() error { return cmp.Or(s.checkReadable(), s.checkWritable()) }

// checkWritable returns an error while the disk is too full or flushes are failing. Writes would otherwise block.
func (s *store) checkWritable() error {
	if err := s.checkSpace(); err != nil {
		return err
	}
	if err := s.background.recent(); err != nil {
		return errors.New("the cache cannot be written: " + errtext.PublicCauseOrLogHint(err))
	}
	return nil
}

func (s *store) checkSpace() error {
	if free, err := vfsutil.FreeBytes(string(s.Dir)); err == nil && free < s.reserve {
		return cause.DiskFull.Errorf("the resolver's disk has %d MiB free: expected at least %d MiB", free>>20, s.reserve>>20)
	}
	return nil
}

// sync makes the cached responses durable. Update writes them without an fsync.
func (s *store) sync() error {
	if s.checkSpace() != nil {
		return nil // the disk is too full, so Update is storing no responses
	}
	return s.db.LogData(nil, pebble.Sync)
}

// sweepRoom is the free space that a sweep needs, because Pebble writes a tombstone for each deletion.
const sweepRoom = 64 << 20

// sweep deletes the cached responses that exceed the given age. It takes no lock, so it may also delete a response that has just
// been refreshed. The resolver then fetches that response again. The sweep also reads all other rows, so that it finds corruption
// before a lookup does.
func (s *store) sweep(ctx context.Context, age time.Duration) error {
	if free, err := vfsutil.FreeBytes(string(s.Dir)); err == nil && free < min(s.reserve, sweepRoom) {
		return nil
	}

	prefix := resolver.Answers[0]
	oldest := s.now().Add(-age).Unix()
	it, err := s.db.NewIter(nil)
	if err != nil {
		return err
	}

	for it.First(); it.Valid() && err == nil && ctx.Err() == nil; it.Next() {
		if it.Key()[0] != prefix {
			continue
		}
		if written := int64(binary.BigEndian.Uint64(it.Value())); written < oldest {
			err = s.db.Delete(it.Key(), pebble.NoSync)
		}
	}
	return errors.Join(err, it.Close())
}

type pebbleLog struct{ log *slog.Logger }

func (pebbleLog) Infof(string, ...any) {}
func (p pebbleLog) Errorf(format string, args ...any) {
	p.log.Error("the resolver's cache has failed", "error", fmt.Sprintf(format, args...))
}
func (pebbleLog) Fatalf(format string, args ...any) {
	panic(fmt.Sprintf("the resolver's cache has failed: "+format, args...))
}
