package stall

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// UnresponsiveError reports that a peer has been unresponsive for this duration.
type UnresponsiveError time.Duration

func (e UnresponsiveError) Error() string { return "silent for " + time.Duration(e).String() }

// IsUnresponsiveError reports whether err wraps a stall.UnresponsiveError.
func IsUnresponsiveError(err error) bool {
	_, ok := errors.AsType[UnresponsiveError](err)
	return ok
}

// StartPeriodicTask calls the "task" callback repeatedly, and pauses before each call. It ends when ctx is done or the returned
// "stop" function is called. The "stop" function waits for the callback to return, and must be called only once.
func StartPeriodicTask(ctx context.Context, pause time.Duration, task func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	t := after(pause, func() {
		task(ctx)
		for sleep(ctx.Done(), pause) {
			task(ctx)
		}
	})
	return func() {
		cancel()
		t.stop()
	}
}

// steps is the number of ticks into which a PingWatcher divides its time limit. The watcher counts ticks instead of measuring
// time. If this process is paused, the pause therefore uses up only one tick, however long it lasts.
const steps = 10

// PingWatcher cancels a call whose peer has become unresponsive. It is safe for concurrent use.
type PingWatcher struct {
	// Stop stops watching, and cancels the call's context.
	Stop func()

	cause  func() error
	silent atomic.Int32 // ticks since the peer last responded
}

// WatchWithPings returns the context for a call that may take any time, provided that its peer is alive. The context is cancelled
// when no ping has succeeded within the timeout. A call that takes less than a tenth of the timeout causes no ping.
func WatchWithPings(ctx context.Context, timeout time.Duration, ping func(context.Context) error) (context.Context, *PingWatcher) {
	ctx, cancel := context.WithCancelCause(ctx)
	w := &PingWatcher{cause: func() error { return context.Cause(ctx) }}

	stopCounting := StartPeriodicTask(ctx, timeout/steps, func(context.Context) {
		if w.silent.Add(1) >= steps {
			cancel(UnresponsiveError(timeout))
		}
	})
	stopPinging := StartPeriodicTask(ctx, timeout/steps, func(ctx context.Context) {
		if ping(ctx) == nil {
			w.silent.Store(0)
		}
	})

	w.Stop = sync.OnceFunc(func() {
		cancel(nil)
		stopCounting()
		stopPinging()
	})
	return ctx, w
}

// TranslateError converts a failed call's err to a stall.UnresponsiveError if the PingWatcher cancelled the call. Otherwise it
// returns err.
func (w *PingWatcher) TranslateError(err error) error { return explain(err, w.cause()) }

// explain returns the context's cancellation cause instead of err if the call failed because of a stall. Otherwise it returns
// err.
func explain(err, cause error) error {
	if err != nil && err != io.EOF && IsUnresponsiveError(cause) {
		return cause
	}
	return err
}

// LivenessTransport is an http.RoundTripper that cancels a request if the server is unresponsive for Limit. It watches the server
// until the response body is closed. The server is responsive if it sends body data, or gives any response to GET /livez.
type LivenessTransport struct {
	Next  http.RoundTripper
	Limit time.Duration // 0 means no limit
}

func (t LivenessTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.Limit <= 0 {
		return t.Next.RoundTrip(r)
	}
	ctx, w := WatchWithPings(r.Context(), t.Limit, func(ctx context.Context) error { return t.ping(ctx, r) })
	res, err := t.Next.RoundTrip(r.WithContext(ctx))
	if err != nil {
		w.Stop()
		return nil, w.TranslateError(err)
	}
	res.Body = watchedBody{res.Body, w}
	return res, nil
}

func (t LivenessTransport) ping(ctx context.Context, call *http.Request) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, call.URL.Scheme+"://"+call.URL.Host+"/livez", nil)
	if err != nil {
		return err
	}
	r.Header["Authorization"] = call.Header["Authorization"]
	res, err := t.Next.RoundTrip(r)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

type watchedBody struct {
	body    io.ReadCloser
	watcher *PingWatcher
}

func (b watchedBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	b.watcher.silent.Store(0)
	return n, b.watcher.TranslateError(err)
}

func (b watchedBody) Close() error {
	defer b.watcher.Stop()
	return b.body.Close()
}
