package backups

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

const (
	// stallLimit is the timeout for one I/O call at a backup's destination.
	stallLimit = 10 * time.Minute

	// cancelGrace replaces stallLimit after an interrupt. It gives a healthy disk time to remove the unfinished file.
	cancelGrace = 10 * time.Second
)

// The type disk runs the I/O of a backup with a time limit. A call on a dead share or a full pipe cannot be cancelled, so each
// call runs in its own goroutine. If a call hangs, its goroutine is abandoned, and all later calls fail.
type disk struct {
	name string // for messages
	hung atomic.Pointer[error]
}

// The method do runs the given function with the default timeout. After an error, the function may still be running, so the
// caller must not touch anything that the function writes.
func (d *disk) do(ctx context.Context, call func() error) error {
	return d.doWithin(ctx, stallLimit, call)
}

func (d *disk) doWithin(ctx context.Context, limit time.Duration, call func() error) error {
	if hung := d.hung.Load(); hung != nil {
		return *hung
	}

	done := make(chan error, 1)
	go func() { done <- call() }()

	timer := time.NewTimer(limit)
	defer timer.Stop()
	cancelled := ctx.Done()
	for {
		select {
		case err := <-done:
			return err
		case <-cancelled:
			cancelled = nil
			if limit > cancelGrace {
				limit = cancelGrace
				timer.Reset(limit)
			}
		case <-timer.C:
			hung := fmt.Errorf("%s has not responded for %s: check the disk, share or program behind it", d.name, limit)
			d.hung.Store(&hung)
			return hung
		}
	}
}

// syncLimit returns the timeout for syncing a file. Gigabytes may still be cached in memory, and the share may be slow.
func syncLimit(size int64) time.Duration {
	const slowRate = 1 << 20 // bytes per second
	return min(stallLimit+time.Duration(size/slowRate)*time.Second, time.Hour)
}

// writer wraps w so that each write times out after stallLimit.
func (d *disk) writer(ctx context.Context, w io.Writer) io.Writer {
	// Each write uses a copy in this buffer, because an abandoned write must not retain the caller's slice.
	var buffer []byte
	return writerFunc(func(p []byte) (int, error) {
		if hung := d.hung.Load(); hung != nil {
			return 0, *hung
		}

		buffer = append(buffer[:0], p...)
		err := d.do(ctx, func() error {
			_, err := w.Write(buffer)
			return err
		})
		if err != nil {
			return 0, err
		}
		return len(p), nil
	})
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
