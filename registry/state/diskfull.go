package state

import (
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// retryFS wraps Pebble's file system so that the store survives a full disk.
//
// By itself, Pebble retries a failed flush in a tight loop, and exits the process if it cannot write its manifest.
// retryFS instead blocks an operation that fails with ENOSPC, and retries it until there is space. It returns any
// other error after a delay, which slows down Pebble's own retries. Reads are not affected.
//
// This applies only to files in the store's directory. Any other file belongs to a snapshot (Store.Checkpoint), whose
// caller must get the error immediately.
type retryFS struct {
	vfs.FS
	disk *diskHealth
}

// diskHealth tracks the errors of the store's disk. It is safe for concurrent use.
type diskHealth struct {
	fs     vfs.FS
	dir    string
	report func(error) // called when the disk begins to fail; never nil
	retry  time.Duration

	readOnly bool // nothing may be written to dir, not even a probe

	mu      sync.Mutex
	err     error         // the latest write error; nil while the disk works
	damage  error         // the first damaged file that a read found; never cleared
	failing chan struct{} // closed when err is set, replaced when err is cleared
	closed  chan struct{} // closed when the store closes; aborts all retries
	waiting int           // number of operations that wait for space

	failures uint64         // number of errors so far
	probes   sync.WaitGroup // the goroutines of awaitRecovery
}

// owns reports whether a file or directory belongs to the store.
func (d *diskHealth) owns(name string) bool {
	rest, below := strings.CutPrefix(name, d.dir)
	return below && (rest == "" || os.IsPathSeparator(rest[0]))
}

// diskRetry is the interval between retries on a full disk, and the delay before any other error is returned.
const diskRetry = 200 * time.Millisecond

func newDiskHealth(fs vfs.FS, dir string, report func(error)) *diskHealth {
	return &diskHealth{fs: fs, dir: dir, report: report, retry: diskRetry, failing: make(chan struct{}), closed: make(chan struct{})}
}

// state returns the current error, and a channel that is closed as soon as there is an error.
func (d *diskHealth) state() (failing <-chan struct{}, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failing, d.err
}

// fail records a write error. It reports only the first error after a healthy period.
func (d *diskHealth) fail(err error) {
	d.mu.Lock()
	first := d.err == nil
	d.err = err
	d.failures++
	if first {
		close(d.failing)
		d.startProbing()
	}
	d.mu.Unlock()

	if first {
		d.report(err)
	}
}

// recordDamage records that a read found a damaged file.
func (d *diskHealth) recordDamage(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.damage == nil {
		d.damage = err
	}
}

// succeeded clears the error, unless an operation still waits for space. It is called after each flush that
// succeeds, and after an operation that had to wait for space.
func (d *diskHealth) succeeded() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clearError()
}

// clearError does the work of succeeded. The caller holds d.mu.
func (d *diskHealth) clearError() {
	if d.err != nil && d.waiting == 0 {
		d.err = nil
		d.failing = make(chan struct{})
	}
}

// close aborts all retries, and waits for the probes.
func (d *diskHealth) close() {
	d.mu.Lock()
	if !d.isClosed() {
		close(d.closed)
	}
	d.mu.Unlock()

	d.probes.Wait()
}

func (d *diskHealth) isClosed() bool {
	select {
	case <-d.closed:
		return true
	default:
		return false
	}
}

// pause waits for d.retry. It returns false if the store is being closed.
func (d *diskHealth) pause() bool {
	t := time.NewTimer(d.retry)
	defer t.Stop()
	select {
	case <-d.closed:
		return false
	case <-t.C:
		return true
	}
}

// do runs op, and retries it while the disk is full. It records every error except os.ErrExist and os.ErrNotExist.
func (d *diskHealth) do(op func() error) error {
	err := op()
	if err == nil || errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrExist) {
		return err
	}

	d.fail(err)
	if !errors.Is(err, syscall.ENOSPC) {
		d.pause()
		return err
	}

	d.addWaiting(1)
	for errors.Is(err, syscall.ENOSPC) && d.pause() {
		err = op()
	}
	d.addWaiting(-1)
	if err == nil {
		d.succeeded()
	}
	return err
}

// once runs op without retrying. It records an error, and returns it after a delay.
func (d *diskHealth) once(op func() error) error {
	err := op()
	if err != nil {
		d.fail(err)
		d.pause()
	}
	return err
}

func (d *diskHealth) addWaiting(n int) {
	d.mu.Lock()
	d.waiting += n
	d.mu.Unlock()
}

// Unwrap implements vfs.FS.
func (p *retryFS) Unwrap() vfs.FS { return p.FS }

// do runs op, which creates or changes the named file. It retries only if the file belongs to the store.
func (p *retryFS) do(name string, op func() error) error {
	if !p.disk.owns(name) {
		return op()
	}
	return p.disk.do(op)
}

// open is like do for an operation that opens a file. It wraps a file of the store in a retryFile.
func (p *retryFS) open(name string, op func() (vfs.File, error)) (f vfs.File, err error) {
	if !p.disk.owns(name) {
		return op()
	}

	err = p.disk.do(func() error {
		f, err = op()
		return err
	})
	if err != nil {
		return nil, err
	}
	return &retryFile{File: f, disk: p.disk}, nil
}

// Create implements vfs.FS.
func (p *retryFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return p.open(name, func() (vfs.File, error) { return p.FS.Create(name, c) })
}

// OpenReadWrite implements vfs.FS.
func (p *retryFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return p.open(name, func() (vfs.File, error) { return p.FS.OpenReadWrite(name, c, opts...) })
}

// ReuseForWrite implements vfs.FS.
func (p *retryFS) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return p.open(to, func() (vfs.File, error) { return p.FS.ReuseForWrite(from, to, c) })
}

// OpenDir implements vfs.FS. Pebble opens a directory to sync it.
func (p *retryFS) OpenDir(name string) (vfs.File, error) {
	return p.open(name, func() (vfs.File, error) { return p.FS.OpenDir(name) })
}

// Link implements vfs.FS.
func (p *retryFS) Link(from, to string) error {
	return p.do(to, func() error { return p.FS.Link(from, to) })
}

// Rename implements vfs.FS.
func (p *retryFS) Rename(from, to string) error {
	return p.do(to, func() error { return p.FS.Rename(from, to) })
}

// MkdirAll implements vfs.FS.
func (p *retryFS) MkdirAll(dir string, perm os.FileMode) error {
	return p.do(dir, func() error { return p.FS.MkdirAll(dir, perm) })
}

// retryFile is a file opened for writing, or a directory opened to sync it.
type retryFile struct {
	vfs.File
	disk *diskHealth
}

// Write implements io.Writer. After a partial write to a full disk it continues with the rest of b.
func (f *retryFile) Write(b []byte) (n int, err error) {
	err = f.disk.do(func() error {
		m, err := f.File.Write(b[n:])
		n += m
		if err == nil && n < len(b) {
			err = io.ErrShortWrite
		}
		return err
	})
	return n, err
}

// WriteAt implements io.WriterAt.
func (f *retryFile) WriteAt(b []byte, off int64) (n int, err error) {
	err = f.disk.do(func() error {
		m, err := f.File.WriteAt(b[n:], off+int64(n))
		n += m
		if err == nil && n < len(b) {
			err = io.ErrShortWrite
		}
		return err
	})
	return n, err
}

// Sync implements vfs.File. It never repeats a failed sync, not even for lack of space. After a failed sync
// the kernel may have dropped the unwritten pages, so a second sync could succeed without them. Pebble writes
// a new table instead.
func (f *retryFile) Sync() error { return f.disk.once(f.File.Sync) }

// SyncData implements vfs.File.
func (f *retryFile) SyncData() error { return f.disk.once(f.File.SyncData) }

// SyncTo implements vfs.File.
func (f *retryFile) SyncTo(length int64) (full bool, err error) {
	err = f.disk.once(func() error {
		full, err = f.File.SyncTo(length)
		return err
	})
	return full, err
}
