package upstream

import (
	"context"
	"io"
	"io/fs"
	"sync"
	"time"
)

// This file implements the idle timeout of requests to the upstream. A transfer may take any time, as long as it makes
// progress.

// idleTimer cancels a request when the upstream, the storage server behind the gate, makes no progress for too long. The
// timer is stopped while the gate waits for its own client, because a slow client is not the upstream's fault.
type idleTimer struct {
	timeout time.Duration
	timer   *time.Timer
	cancel  context.CancelCauseFunc
	upload  *upload // nil without a body
}

func newIdleTimer(ctx context.Context, timeout time.Duration) (context.Context, *idleTimer) {
	ctx, cancel := context.WithCancelCause(ctx)
	return ctx, &idleTimer{timeout: timeout, cancel: cancel, timer: time.AfterFunc(timeout, func() { cancel(ErrTimeout) })}
}

// end cancels the request, and detaches its body. It returns the error that reading the body had, if any.
func (idle *idleTimer) end() (err error) {
	idle.cancel(nil)
	if u := idle.upload; u != nil {
		u.mu.Lock()
		u.ended = true
		err = u.err
		u.mu.Unlock()
	}
	idle.timer.Stop()
	return err
}

// upload is the body of a request to the upstream. It reads from the body of the request that the gate's client has sent.
//
// If the upstream answers early, the HTTP transport may keep reading after the gate's handler has returned, and net/http
// forbids that. So idleTimer.end makes further reads fail.
type upload struct {
	*idleTimer

	mu    sync.Mutex // held during a Read, so that end waits for it
	from  io.Reader
	err   error
	ended bool
}

func (u *upload) Read(p []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ended {
		return 0, fs.ErrClosed
	}

	u.timer.Stop()
	defer u.timer.Reset(u.timeout)
	n, err := u.from.Read(p)
	if err != nil && err != io.EOF {
		u.err = err
	}
	return n, err
}

func (u *upload) Close() error { return nil }

// download is the response body. The timer runs only during a Read.
type download struct {
	*idleTimer
	from io.ReadCloser
}

func (d *download) Read(p []byte) (int, error) {
	d.timer.Reset(d.timeout)
	defer d.timer.Stop()
	return d.from.Read(p)
}

func (d *download) Close() error {
	err := d.from.Close()
	_ = d.end()
	return err
}
