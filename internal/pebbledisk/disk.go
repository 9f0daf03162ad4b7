// Package pebbledisk lets a Pebble store survive a full or failing disk. It wraps Pebble's file system, and tracks file system
// errors. Nodes and auditors both use the package for their state. Start reading at retry.go.
package pebbledisk

import (
	"errors"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/cause"
)

// DiskMonitor tracks the errors of the store's disk. It is safe for concurrent use.
type DiskMonitor struct {
	fs     vfs.FS
	dir    string
	report func(error) // called when the disk begins to fail; never nil

	readOnly bool // forbids all writes to dir, even the probe file

	mu      sync.Mutex
	err     error         // the latest write error; nil while the disk works
	damage  error         // the first damaged file that a read found; never cleared
	failing chan struct{} // closed when err is set; replaced by a new channel when err is cleared
	closed  chan struct{} // closed when the store closes; aborts all retries
	waiting int           // number of operations that wait for space

	failures uint64         // number of errors so far
	probes   sync.WaitGroup // the goroutines of awaitRecovery
}

// owns reports whether a file or directory belongs to the store.
func (d *DiskMonitor) owns(name string) bool {
	rest, below := strings.CutPrefix(name, d.dir)
	return below && (rest == "" || os.IsPathSeparator(rest[0]))
}

// retryInterval is the interval between retries on a full disk, and the delay before any other error is returned.
const retryInterval = 200 * time.Millisecond

// New returns the DiskMonitor of the store in dir. It calls onFailure, which must not block, whenever the disk begins to fail.
func New(fs vfs.FS, dir string, readOnly bool, onFailure func(error)) *DiskMonitor {
	return &DiskMonitor{fs: fs, dir: dir, readOnly: readOnly, report: onFailure, failing: make(chan struct{}), closed: make(chan struct{})}
}

// ConfigurePebble sets the file system and the event listener of the store's options.
func (d *DiskMonitor) ConfigurePebble(o *pebble.Options) {
	o.FS = tableBufferFS{FS: &retryFS{FS: d.fs, disk: d}, closing: d.closed}
	o.EventListener = &pebble.EventListener{
		BackgroundError: func(err error) {
			if !errors.Is(err, errClosing) {
				d.fail(WrapFileError(err))
			}
		},
		DataCorruption: func(i pebble.DataCorruptionInfo) {
			d.recordDamage(cause.FileDamaged.Errorf("the state's file %s is damaged: %v", i.Path, WrapFileError(i.Details)))
		},
		FlushEnd: func(i pebble.FlushInfo) {
			if i.Err == nil {
				d.succeeded()
			}
		},
	}
}

// CorruptionError returns an error that names the first corrupt file found by a read, or nil.
func (d *DiskMonitor) CorruptionError() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.damage
}

// WriteFailure returns the current write error, which is nil while the disk works. The channel is closed when the disk fails.
func (d *DiskMonitor) WriteFailure() (failing <-chan struct{}, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failing, d.err
}

// The method fail records a write error. If the disk was working until then, it also starts the probes and calls d.report.
func (d *DiskMonitor) fail(err error) {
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

func (d *DiskMonitor) recordDamage(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.damage == nil {
		d.damage = err
	}
}

// The method succeeded clears the error, unless an operation is still waiting for space. It is called after each successful
// flush, and after an operation that had to wait for space.
func (d *DiskMonitor) succeeded() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clearError()
}

// clearError does the work of DiskMonitor.succeeded. The caller holds d.mu.
func (d *DiskMonitor) clearError() {
	if d.err != nil && d.waiting == 0 {
		d.err = nil
		d.failing = make(chan struct{})
	}
}

// Close aborts all retries, and waits for the probes.
func (d *DiskMonitor) Close() {
	d.mu.Lock()
	if !d.isClosed() {
		close(d.closed)
	}
	d.mu.Unlock()

	d.probes.Wait()
}

func (d *DiskMonitor) isClosed() bool {
	select {
	case <-d.closed:
		return true
	default:
		return false
	}
}

// pause waits for retryInterval. It returns false if the store is being closed.
func (d *DiskMonitor) pause() bool {
	select {
	case <-d.closed:
		return false
	case <-time.After(retryInterval):
		return true
	}
}

// The method do runs op, and retries op while the disk is full. It records every error except os.ErrExist and os.ErrNotExist.
func (d *DiskMonitor) do(op func() error) error {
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

// The method once runs op without retrying. If op fails, the method records the error, and returns it after a delay.
func (d *DiskMonitor) once(op func() error) error {
	err := op()
	if err != nil {
		d.fail(err)
		d.pause()
	}
	return err
}

func (d *DiskMonitor) addWaiting(n int) {
	d.mu.Lock()
	d.waiting += n
	d.mu.Unlock()
}
