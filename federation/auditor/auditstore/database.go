package auditstore

// This file opens, flushes and closes the Pebble database. On a full disk, Pebble's calls block until there is space (see package
// pebbledisk). Each call that writes runs in a goroutine, so that the caller can stop waiting if the disk fails.

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/pebbledisk"
)

// The type database is a Pebble database without a write-ahead log. A crash can lose the newest batches, but never part of a
// batch.
type database struct {
	fs     vfs.FS
	dir    string
	budget *MemoryBudget
	disk   *pebbledisk.DiskMonitor

	pending chan error // receives the background call's result; nil if no call is running

	// The lock and db fields are set by background calls, which database.open and database.resize start.
	lock *pebble.Lock
	db   *pebble.DB
}

func newDatabase(on vfs.FS, dir string, budget *MemoryBudget) *database {
	return &database{fs: on, dir: dir, budget: budget, disk: pebbledisk.New(on, dir, false, func(error) {})}
}

// The method start runs the given function in the background. Call it only after d.wait has returned nil.
func (d *database) start(call func() error) {
	result := make(chan error, 1)
	d.pending = result
	go func() { result <- call() }()
}

// wait returns the result of the background call. It returns early if the disk fails, and the call then stays pending.
func (d *database) wait() error {
	for {
		failing, diskErr := d.disk.WriteFailure()
		if damage := d.disk.CorruptionError(); damage != nil {
			return damaged("%v", damage)
		}
		if diskErr != nil {
			return fmt.Errorf("cannot write the auditor's state in %s: %w", d.dir, diskErr)
		}
		if d.pending == nil {
			return nil
		}

		select {
		case err := <-d.pending:
			d.pending = nil
			return err
		case <-failing:
		}
	}
}

// The method open opens or creates the database, unless the database is already open. Every operation calls this method first,
// because a failed resize leaves the database closed.
func (d *database) open() error {
	if err := d.wait(); err != nil || d.db != nil {
		return err
	}
	d.start(d.openPebble)
	return d.wait()
}

func (d *database) openPebble() error {
	// Lock the directory before pebble.Open does, because a locking error from Open could be mistaken for damage.
	if err := d.fs.MkdirAll(d.dir, 0o700); err != nil {
		return pebbledisk.WrapFileError(err)
	}
	lock, err := pebble.LockDirectory(d.dir, d.fs)
	// An error without an errno means that this process holds the lock itself: closeAfterRecovery is still running.
	if _, ofSystem := errors.AsType[syscall.Errno](err); err != nil && !ofSystem {
		return fmt.Errorf("the auditor's state in %s still waits for a write that has failed: check the disk and its free space", d.dir)
	}
	if err != nil {
		return fmt.Errorf("cannot lock the auditor's state in %s: %w", d.dir, pebbledisk.WrapFileError(err))
	}

	return d.openLocked(lock)
}

// openLocked opens the database with a directory lock that is already held. It releases the lock on failure.
func (d *database) openLocked(lock *pebble.Lock) error {
	db, err := pebble.Open(d.dir, d.options(lock))
	if err != nil {
		d.budget.release(d)
		_ = lock.Close() // ignored, because the error from Open is returned
		return d.classify(err)
	}
	d.lock = lock
	d.db = db
	return nil
}

// resize reopens the database if its share of the budget has changed, because Pebble cannot resize the memtables of an open
// database.
func (d *database) resize(subjects int64) error {
	if err := d.open(); err != nil || !d.budget.isResized(d, subjects) {
		return err
	}
	if err := d.flush(); err != nil {
		return err
	}

	d.start(func() error {
		_ = d.db.Close() // the data is already flushed, and reopening reveals any damage
		d.db = nil
		return d.openLocked(d.lock)
	})
	return d.wait()
}

// The method options returns the options for Pebble. It acquires the store's share of the budget, which the caller must release.
func (d *database) options(lock *pebble.Lock) *pebble.Options {
	o := &pebble.Options{
		Lock:                        lock,
		DisableWAL:                  true, // the leaves file serves as the WAL
		FormatMajorVersion:          pebble.FormatTableFormatV6,
		MemTableStopWritesThreshold: memTables - 1,
		// A threshold of 8 allows four sublevels in L0. More would slow down reads, and fewer would cause more compactions.
		L0CompactionThreshold: 8,
		L0StopWritesThreshold: 32,
		Logger:                quietLogger{},
	}
	o.Cache, o.MemTableSize = d.budget.acquire(d)
	d.disk.ConfigurePebble(o)

	// Disable compression, because hashes do not compress. There are no Bloom filters either, because they do not help range
	// reads.
	for i := range o.Levels {
		o.Levels[i].Compression = func() *sstable.CompressionProfile { return sstable.NoCompression }
	}
	return o
}

// classify converts an error from opening or reading the database into ErrDamaged, unless it is an OS error. A missing file does
// count as damage.
func (d *database) classify(err error) error {
	if errors.Is(err, ErrDamaged) {
		return err
	}

	err = pebbledisk.WrapFileError(err)
	_, ofSystem := errors.AsType[syscall.Errno](err)
	if ofSystem && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot use the auditor's state in %s: %w", d.dir, err)
	}
	return damaged("%s: %v", d.dir, err)
}

// flush makes all batches durable.
func (d *database) flush() error {
	if err := d.wait(); err != nil || d.db == nil {
		return err
	}
	d.start(d.db.Flush)
	return d.wait()
}

// The method close flushes and closes the database. If the disk is failing, it returns the disk's error, and finishes in the
// background once the disk recovers.
func (d *database) close() error {
	err := d.flush()
	if _, diskErr := d.disk.WriteFailure(); diskErr != nil && !errors.Is(err, ErrDamaged) {
		go d.closeAfterRecovery()
		return err
	}
	return d.closeNow()
}

func (d *database) closeAfterRecovery() {
	d.finishPending()
	if d.db != nil {
		_ = d.db.Flush() // waits until no write is blocked on disk space, so that d.disk can be closed
	}
	_ = d.closeNow() // database.close has already reported the disk error
}

func (d *database) finishPending() {
	if d.pending != nil {
		<-d.pending // its result no longer matters
		d.pending = nil
	}
}

// closeNow closes the database without a flush.
func (d *database) closeNow() error {
	d.finishPending()
	d.disk.Close()
	if d.db == nil {
		return nil
	}

	closeErr := d.db.Close()
	unlockErr := d.lock.Close()
	d.db = nil
	d.budget.release(d)
	return pebbledisk.WrapFileError(errors.Join(closeErr, unlockErr))
}

// quietLogger discards Pebble's log messages. The store detects problems through Pebble's events and errors instead.
type quietLogger struct{}

func (quietLogger) Infof(string, ...any)  {}
func (quietLogger) Errorf(string, ...any) {}

// Fatalf must not return. Pebble calls it when writing its manifest fails for any reason other than a full disk.
func (quietLogger) Fatalf(format string, args ...any) {
	panic("the auditor's state cannot be written: " + fmt.Sprintf(format, args...))
}
