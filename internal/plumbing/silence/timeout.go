package silence

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

// Activity records when something last arrived from a party. The zero value is ready, and is safe for concurrent use.
type Activity struct {
	mu   sync.Mutex
	last time.Time
}

func (a *Activity) note() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last = time.Now()
}

func (a *Activity) silentFor() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.last)
}

// WithTimeout returns a context that ends when all parties have been silent for limit, counted from now at the earliest. Its
// cause then wraps an Error and context.DeadlineExceeded. Call stop when the wait is over.
func WithTimeout(ctx context.Context, limit time.Duration, parties ...*Activity) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)

	var mu sync.Mutex // guards clock, and orders its reset and stop
	var clock *time.Timer
	check := func() {
		silent := limit
		for _, party := range parties {
			silent = min(silent, party.silentFor())
		}
		if silent >= limit {
			cancel(fmt.Errorf("%w: %w", Error(limit), context.DeadlineExceeded))
			return
		}

		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() == nil {
			clock.Reset(limit - silent)
		}
	}

	mu.Lock()
	defer mu.Unlock()
	clock = time.AfterFunc(limit, check)
	return ctx, func() {
		cancel(nil)
		mu.Lock()
		defer mu.Unlock()
		clock.Stop()
	}
}

// Timeout is a transport that ends a request when nothing has arrived for Limit: no step of its handshake, and no byte of an
// answer. The error then wraps context.DeadlineExceeded.
//
// Unlike Transport it sends no pings, so it suits requests that a healthy server answers at once.
type Timeout struct {
	Next  http.RoundTripper
	Limit time.Duration // 0: none

	// Server, if set, is shared by all requests to one server. Their answers then count for each other: on a slow line, a
	// request waits behind them. Their handshakes do not count, because a kernel also connects to a process that hangs.
	// Nor does a status of 500 or more, which may be a proxy's.
	Server *Activity
}

// RoundTrip implements http.RoundTripper.
func (t Timeout) RoundTrip(r *http.Request) (*http.Response, error) {
	own := new(Activity)
	server := cmp.Or(t.Server, own)
	body := &timedBody{answers: own, stop: func() {}}

	ctx := r.Context()
	if t.Limit > 0 {
		ctx, body.stop = WithTimeout(ctx, t.Limit, own, server)
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			DNSDone:          func(httptrace.DNSDoneInfo) { own.note() },
			ConnectDone:      func(string, string, error) { own.note() },
			TLSHandshakeDone: func(tls.ConnectionState, error) { own.note() },
		})
	}
	body.cause = func() error { return context.Cause(ctx) }

	response, err := t.Next.RoundTrip(r.WithContext(ctx))
	if err != nil {
		body.stop()
		return nil, explain(err, body.cause())
	}

	if response.StatusCode < http.StatusInternalServerError {
		body.answers = server
	}
	body.answers.note()
	body.body = response.Body
	response.Body = body
	return response, nil
}

// timedBody notes each arrival of bytes.
type timedBody struct {
	body    io.ReadCloser
	answers *Activity
	stop    func()
	cause   func() error
}

func (b *timedBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	if n > 0 {
		b.answers.note()
	}
	return n, explain(err, b.cause())
}

func (b *timedBody) Close() error {
	defer b.stop()
	return b.body.Close()
}
