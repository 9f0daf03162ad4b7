package raftlog

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/boltlog"
)

// FileName is the name of the log's file in a node's directory.
const FileName = "raft.db"

// CurrentTermStoreKey is the stable-store key under which hashicorp/raft keeps the node's current term.
var CurrentTermStoreKey = []byte("CurrentTerm")

// File is the storage of a log: the entries, and the values of Raft's stable store. A write that returns nil is durable.
// *boltlog.File implements it.
type File interface {
	raft.LogStore
	raft.StableStore
	io.Closer

	// IndexRange returns the indexes of the first and the last entry, or 0 and 0 if the log is empty.
	IndexRange() (first, last uint64, err error)

	// CopyValues copies all stable-store values to another file.
	CopyValues(to raft.StableStore) error
}

// Log is the Raft log on disk. It executes every request as given; GuardedLog adds the safety rules for Raft. Safe for concurrent
// use.
type Log struct {
	path    string
	open    func(path string) (File, error)
	fail    func(error)
	syncDir func(dir string) error // vfsutil.SyncDir, unless a test replaces it to inject failures

	size  sizeEstimate
	times prometheus.Histogram // durations of StoreLogs
	// writingSince is when Raft's current write began, in nanoseconds since openedAt. It is 0 if no write is running.
	writingSince atomic.Int64
	// exclusiveSince is when the current RunExclusively call began, in nanoseconds since openedAt. It is 0 if no call is running.
	exclusiveSince    atomic.Int64
	lowestOverwritten atomic.Uint64         // lowest index that a new leader has overwritten during a rewrite
	full              atomic.Bool           // the last write failed because the disk was full
	openedAt          time.Time             // base time for writingSince and exclusiveSince
	broken            atomic.Pointer[error] // the error that every write returns; nil while writes work

	// mu is held for reading whenever the file is used, and for writing while RewriteFile replaces the file.
	mu   rwLock
	file File
}

// Open opens the log at path with openFile. RewriteFile later uses openFile for the replacement file too. If the log can no
// longer be written, onFatalError receives the reason, and the node must stop. onFatalError must not block.
func Open(path string, openFile func(path string) (File, error), onFatalError func(error)) (*Log, error) {
	file, err := openFile(path)
	if err != nil {
		return nil, err
	}

	l := &Log{
		path: path, open: openFile, fail: onFatalError, mu: newRWLock(), file: file, openedAt: time.Now(), times: newHistogram(),
		syncDir: func(dir string) error { return vfsutil.SyncDir(vfs.Default, dir) },
	}
	if err := l.measure(); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return l, nil
}

// measure initialises the size estimate from the file.
func (l *Log) measure() error {
	first, last, err := l.FirstAndLastIndex()
	if err != nil {
		return err
	}
	info, err := os.Stat(l.path)
	if err != nil {
		return err
	}
	l.size.start(first, last, info.Size())
	return nil
}

func (l *Log) Path() string { return l.path }

// FirstAndLastIndex returns the indexes of the first and the last entry, or 0 and 0 if the log is empty.
func (l *Log) FirstAndLastIndex() (first, last uint64, err error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.file.IndexRange()
}

// FirstIndex implements raft.LogStore.
func (l *Log) FirstIndex() (uint64, error) {
	first, _, err := l.FirstAndLastIndex()
	return first, err
}

// LastIndex implements raft.LogStore.
func (l *Log) LastIndex() (uint64, error) {
	_, last, err := l.FirstAndLastIndex()
	return last, err
}

// GetLog implements raft.LogStore.
func (l *Log) GetLog(index uint64, into *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.file.GetLog(index, into)
}

// ScanForCorruption reads every entry to detect corruption. It returns the index of the last corrupt entry, or 0 if there is
// none. Entries that are deleted during the scan are skipped.
func (l *Log) ScanForCorruption(ctx context.Context) (corruptIndex uint64, err error) {
	first, last, err := l.FirstAndLastIndex()
	if err != nil {
		return 0, err
	}

	for i := first; i <= last; i++ {
		switch err := l.GetLog(i, new(raft.Log)); {
		case err == nil, errors.Is(err, raft.ErrLogNotFound):
		case boltlog.IsDamageError(err):
			corruptIndex = i
		default:
			return corruptIndex, err
		}
		if err := ctx.Err(); err != nil {
			return corruptIndex, err
		}
	}
	return corruptIndex, nil
}

// StoreLog implements raft.LogStore.
func (l *Log) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore. When it returns nil, the entries are on disk.
func (l *Log) StoreLogs(entries []*raft.Log) error {
	defer l.startTiming(&l.writingSince)()
	return l.write(func() error {
		began := time.Now()
		err := l.file.StoreLogs(entries)
		l.times.Observe(time.Since(began).Seconds())
		if err != nil {
			return err
		}

		var bytes int64
		for _, e := range entries {
			bytes += boltCost(len(e.Data))
		}
		l.size.stored(entries[len(entries)-1].Index, bytes)
		return nil
	})
}

// The method write runs the callback, unless writes have been disabled. It records whether the callback failed because the disk
// is full.
func (l *Log) write(do func() error) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if broken := l.broken.Load(); broken != nil {
		return *broken
	}
	err := do()
	l.full.Store(isFull(err))
	return err
}

// DeleteRange implements raft.LogStore. A range that ends at the last entry is a suffix that conflicts with a new
// leader's log. Any other range is a prefix that is being compacted. A prefix is deleted in batches, so that appends can
// run in between.
func (l *Log) DeleteRange(firstIndex, lastIndex uint64) error {
	_, last, err := l.FirstAndLastIndex()
	if err != nil {
		return err
	}

	if lastIndex >= last {
		defer l.startTiming(&l.writingSince)() // like an append, this deletion blocks Raft's main goroutine
		return l.write(func() error {
			l.noteOverwrite(firstIndex) // a running RewriteFile may have copied these entries already
			return l.file.DeleteRange(firstIndex, lastIndex)
		})
	}

	for ; firstIndex <= lastIndex; firstIndex += deleteBatch { // delete the oldest entries first, so that a crash leaves no gap
		upTo := min(firstIndex+deleteBatch-1, lastIndex)
		if err := l.write(func() error { return l.file.DeleteRange(firstIndex, upTo) }); err != nil {
			return err
		}
		l.size.removed(upTo)
	}
	return nil
}

// deleteBatch is the maximum number of entries that one transaction deletes. Appends wait for that transaction.
const deleteBatch = 512

// Set implements raft.StableStore.
func (l *Log) Set(key, value []byte) error {
	defer l.startTiming(&l.writingSince)()
	return l.write(func() error { return l.file.Set(key, value) })
}

// SetUint64 implements raft.StableStore.
func (l *Log) SetUint64(key []byte, value uint64) error { return l.Set(key, bigEndian(value)) }

// Get implements raft.StableStore. The error is boltlog.ErrKeyNotFound if there is no such value.
func (l *Log) Get(key []byte) ([]byte, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.file.Get(key)
}

// GetUint64 implements raft.StableStore. The error is boltlog.ErrKeyNotFound if there is no such value.
func (l *Log) GetUint64(key []byte) (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.file.GetUint64(key)
}

// RejectFutureWrites makes every later write fail with writeErr. Only the first call has an effect.
func (l *Log) RejectFutureWrites(writeErr error) { l.broken.CompareAndSwap(nil, &writeErr) }

// stopNode makes every later write fail with writeErr, and stops the node for the given reason.
func (l *Log) stopNode(writeErr, reason error) {
	l.RejectFutureWrites(writeErr)
	l.fail(reason)
}

func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.file.Close()
}

// RunExclusively runs the callback while all other reads and writes of the log are blocked. CurrentStallDuration includes that time.
func (l *Log) RunExclusively(task func() error) error {
	defer l.startTiming(&l.exclusiveSince)()
	l.mu.Lock()
	defer l.mu.Unlock()
	return task()
}

// startTiming stores the current time in the given field, which CurrentStallDuration reads. The returned function clears the field.
// Callers start timing before they take the lock, because waiting for the lock also delays Raft.
func (l *Log) startTiming(since *atomic.Int64) (end func()) {
	since.Store(max(int64(time.Since(l.openedAt)), 1)) // at least 1, because 0 means that nothing is running
	return func() { since.Store(0) }
}

// CurrentStallDuration returns how long Raft has been waiting for the log, or 0 if it is not waiting.
func (l *Log) CurrentStallDuration() (longest time.Duration) {
	for _, since := range []*atomic.Int64{&l.writingSince, &l.exclusiveSince} {
		if began := since.Load(); began != 0 {
			longest = max(longest, time.Since(l.openedAt)-time.Duration(began))
		}
	}
	return longest
}

// IsDiskFull reports whether the last write failed because the disk was full.
func (l *Log) IsDiskFull() bool { return l.full.Load() }

// SizeBytes returns the approximate size of the entries.
func (l *Log) SizeBytes() int64 { return l.size.retained() }

// SizeBytesAfterIndex returns the approximate size of the entries after index.
func (l *Log) SizeBytesAfterIndex(index uint64) int64 { return l.size.after(index) }

// ReclaimableBytes returns the unused space inside the file, or 0 if the file does not report it. Only RewriteFile reclaims that space.
func (l *Log) ReclaimableBytes() int64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if f, ok := l.file.(interface{ ReclaimableBytes() int64 }); ok {
		return f.ReclaimableBytes()
	}
	return 0
}

// CountNewestEntriesThatFit returns how many of the newest entries fit into maxBytes. The result is at least 1.
func (l *Log) CountNewestEntriesThatFit(maxBytes int64) uint64 { return l.size.trailing(maxBytes) }

// WriteLatencies returns the latencies of appends, including fsync.
func (l *Log) WriteLatencies() DurationHistogram { return readHistogram(l.times) }

// isFull reports whether a write failed because the disk is full. Bolt has then rolled the transaction back. If the error comes
// from fsync, isFull returns false even for a full disk, because it is then unknown which data were lost.
func isFull(err error) bool {
	if p, ok := errors.AsType[*os.PathError](err); ok && p.Op == "write" {
		return errors.Is(p, syscall.ENOSPC) || errors.Is(p, syscall.EDQUOT)
	}
	return err != nil && strings.HasPrefix(err.Error(), "file resize error") // Bolt does not wrap the cause of a resize error
}

func bigEndian(v uint64) []byte { return binary.BigEndian.AppendUint64(nil, v) }
