package upstream

import (
	"context"
	"io"
	"io/fs"
	"sync"
	"time"
)

// exchange ends a request when the vault is silent. Its timer stands still while the gate waits for the caller.
type exchange struct {
	timeout time.Duration
	timer   *time.Timer
	cancel  context.CancelCauseFunc
	upload  *upload // nil without a body
}

func newExchange(ctx context.Context, timeout time.Duration) (context.Context, *exchange) {
	ctx, cancel := context.WithCancelCause(ctx)
	return ctx, &exchange{timeout: timeout, cancel: cancel, timer: time.AfterFunc(timeout, func() { cancel(ErrTimeout) })}
}

// end returns the error of the caller's body, if it had one.
func (x *exchange) end() (err error) {
	x.cancel(nil)
	if u := x.upload; u != nil {
		u.mu.Lock()
		u.ended = true
		err = u.err
		u.mu.Unlock()
	}
	x.timer.Stop()
	return err
}

// upload is the caller's body. A transport may go on reading it after an early answer, when the gate's handler
// has returned, so end cuts it off.
type upload struct {
	*exchange

	mu    sync.Mutex // held during a Read, which end waits for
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

// download is the vault's body.
type download struct {
	*exchange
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
