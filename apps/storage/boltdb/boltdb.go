// Package boltdb stores a gate's rows in a single bbolt file. Only one process at a time can open the file.
//
// The bucket "rows" holds the gate's rows. The bucket "meta" holds the file's format version, in decimal, under the key "format".
package boltdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/memory"
)

const format = 1

var (
	rowsBucket = []byte("rows")
	metaBucket = []byte("meta")
	formatKey  = []byte("format")
)

// Store is a storage.Rows. Concurrent Updates form a group, which shares one bbolt transaction and one commit (update.go).
type Store struct {
	db            *bolt.DB
	committing    atomic.Pointer[group] // the latest group whose commit has begun
	waiting       atomic.Int64          // the number of Updates waiting to lock mu
	snapshotCount atomic.Int64          // the number of running Snapshots
	// lacksFreelist is true if the last commit did not write the freelist. It is modified only while mu is held.
	lacksFreelist atomic.Bool

	views, snapshots sync.RWMutex // each View or Snapshot holds a read lock, so that WipeDeletedValues can wait for them

	mu sync.Mutex
	// The "open" field is the group whose transaction is in progress. While mu is unlocked, the field is non-nil only if another
	// Update is waiting to join the group.
	open    *group
	closing bool

	failure  error // the error of the last failed commit
	failedAt time.Time
}

// Open opens the file at path, and creates it if it does not exist. It normally reads no rows. If a crash has left the file
// without its freelist, Open must read the whole file (see freelist.go). If such a file does not fit in memory, Open warns
// through the default logger.
func Open(path string) (*Store, error) {
	lacksFreelist, err := preloadWithoutFreelist(path, memory.PageCacheLimit(), slog.Default())
	if err != nil {
		return nil, fmt.Errorf("%s is damaged (%w): move it away, and restore a backup", path, err)
	}

	// If the file lacks its freelist, bolt.Open would write one, and so fail on a full disk. NoFreelistSync prevents that write.
	options := &bolt.Options{
		Timeout: time.Second, FreelistType: bolt.FreelistMapType, NoFreelistSync: true, InitialMmapSize: mapSize(path),
	}
	db, err := bolt.Open(path, 0o600, options)
	if errors.Is(err, syscall.ENOMEM) { // this process has a limit on its address space
		options.InitialMmapSize = 0
		db, err = bolt.Open(path, 0o600, options)
	}
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("%s is in use by another process: stop that process first", path)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, storage.WrapIfDiskFull(err))
	}

	db.NoFreelistSync = false // makes the first commit to a new file write the freelist
	if err := prepare(db); err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", path, storage.WrapIfDiskFull(err)), db.Close())
	}

	s := &Store{db: db}
	s.lacksFreelist.Store(lacksFreelist)
	return s, nil
}

// mapSize returns the initial size of bbolt's memory mapping of the file. To grow a mapping, bbolt must wait for all readers, so
// a long Snapshot would block the writers. The mapping is therefore far larger than the file: 64 GiB or four times the file's
// size, whichever is more. That costs only address space, and no memory.
func mapSize(path string) int {
	size := int64(64 << 30)
	if info, err := os.Stat(path); err == nil {
		size = max(size, 4*info.Size())
	}
	return int(min(size, math.MaxInt/4)) // the limit matters on 32-bit platforms
}

// The prepare function checks the format, or creates the buckets in a new file. It writes nothing to an existing file, so that a
// gate can start on a full disk.
func prepare(db *bolt.DB) error {
	var empty bool
	err := db.View(func(tx *bolt.Tx) error {
		first, _ := tx.Cursor().First()
		empty = first == nil
		if empty {
			return nil
		}
		return checkFormat(tx)
	})
	if err != nil || !empty {
		return err
	}

	if err := durable.SyncDir(filepath.Dir(db.Path())); err != nil {
		return err
	}
	return db.Update(func(tx *bolt.Tx) error {
		if _, err := tx.CreateBucket(rowsBucket); err != nil {
			return err
		}
		meta, err := tx.CreateBucket(metaBucket)
		if err != nil {
			return err
		}
		return meta.Put(formatKey, []byte(strconv.Itoa(format)))
	})
}

func checkFormat(tx *bolt.Tx) error {
	var found int
	if meta := tx.Bucket(metaBucket); meta != nil {
		found, _ = strconv.Atoi(string(meta.Get(formatKey)))
	}

	if found > format {
		return storage.NewUnsupportedFormatError(found, format)
	}
	if found != format || tx.Bucket(rowsBucket) == nil {
		return errors.New("the file is not the store of a gate")
	}
	return nil
}

// View runs fn on a consistent snapshot of the rows.
func (s *Store) View(ctx context.Context, fn func(storage.Reader) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	s.views.RLock()
	defer s.views.RUnlock()

	tx, err := s.db.Begin(false)
	if err != nil {
		return fmt.Errorf("read rows: %w", err)
	}
	defer func() { _ = tx.Rollback() }()

	// bbolt makes a commit visible before the commit's last fsync has finished. If this View sees such a commit, wait until the
	// commit is durable. Otherwise the gate could act on a write that a power failure can still undo.
	if g := s.committing.Load(); g != nil && g.id == tx.ID() {
		<-g.done
	}
	return fn(&reader{rows: tx.Bucket(rowsBucket), ctxErr: ctx.Err})
}

// Snapshot is like View. While it runs, bbolt cannot reuse freed pages, so each commit grows the file by the pages that it
// changes. Commits after the Snapshot reuse that space.
func (s *Store) Snapshot(ctx context.Context, fn func(storage.Reader) error) error {
	s.snapshots.RLock()
	defer s.snapshots.RUnlock()

	s.snapshotCount.Add(1)
	defer func() {
		s.snapshotCount.Add(-1)
		if s.lacksFreelist.Load() { // checked before locking, so that a Snapshot rarely waits for a writer
			s.writeMissingFreelist()
		}
	}()
	return s.View(ctx, fn)
}

// Close waits for running transactions, and closes the file.
func (s *Store) Close() error {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()

	s.writeMissingFreelist()
	return s.db.Close()
}

// Exclusive implements storage.SingleProcessStore: Open locks the file.
func (*Store) Exclusive() {}
