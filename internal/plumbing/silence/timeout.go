package silence

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

// Timeout is a transport that ends a request when nothing has arrived for Limit: no step of the handshake, and no byte of the
// answer. The error then wraps context.DeadlineExceeded.
//
// Unlike Transport it sends no pings, so it suits requests that a healthy server answers at once.
type Timeout struct {
	Next  http.RoundTripper
	Limit time.Duration // 0: none
}

// RoundTrip implements http.RoundTripper.
func (t Timeout) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.Limit <= 0 {
		return t.Next.RoundTrip(r)
	}

	ctx, cancel := context.WithCancelCause(r.Context())
	body := &timedBody{cancel: cancel, cause: func() error { return context.Cause(ctx) }}
	body.timer = after(t.Limit, func() { cancel(fmt.Errorf("%w: %w", Error(t.Limit), context.DeadlineExceeded)) })
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		DNSDone:          func(httptrace.DNSDoneInfo) { body.timer.postpone() },
		ConnectDone:      func(string, string, error) { body.timer.postpone() },
		TLSHandshakeDone: func(tls.ConnectionState, error) { body.timer.postpone() },
	})

	response, err := t.Next.RoundTrip(r.WithContext(traced))
	if err != nil {
		body.stop()
		return nil, explain(err, body.cause())
	}

	body.timer.postpone()
	body.body = response.Body
	response.Body = body
	return response, nil
}

// timedBody restarts the timer of its request with each read.
type timedBody struct {
	body    io.ReadCloser
	timer   *timer
	cancel  context.CancelCauseFunc
	cause   func() error
	stopped sync.Once
}

func (b *timedBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	b.timer.postpone()
	return n, explain(err, b.cause())
}

func (b *timedBody) Close() error {
	defer b.stop()
	return b.body.Close()
}

func (b *timedBody) stop() {
	b.stopped.Do(func() {
		b.timer.stop()
		b.cancel(nil)
	})
}
