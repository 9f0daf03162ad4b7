package stall

import (
	"context"
	"io"
	"net/http"
	"time"
)

// IdleTimeoutTransport is an http.RoundTripper that cancels a request if the server neither accepts nor sends any data for Limit.
// The transfer as a whole has no time limit. Time spent waiting for the local side, such as a pipe, does not count as idle.
type IdleTimeoutTransport struct {
	Next          http.RoundTripper
	Limit         time.Duration
	StallError    error                              // returned for a request that this transport has cancelled
	WrapBodyError func(host string, err error) error // optional; converts an error from reading the response body
}

func (t IdleTimeoutTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	stalled := func() { cancel(t.StallError) }

	sending := time.AfterFunc(t.Limit, stalled)
	r = r.WithContext(ctx)
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = idleTimeoutRequestBody{r.Body, sending, t.Limit}
	}
	answer, err := t.Next.RoundTrip(r)
	sending.Stop()
	if err != nil {
		cancel(err)
		return nil, context.Cause(ctx)
	}

	receiving := time.AfterFunc(t.Limit, stalled)
	receiving.Stop()
	answer.Body = idleTimeoutResponseBody{t, r.URL.Host, answer.Body, receiving, cancel}
	return answer, nil
}

// idleTimeoutRequestBody wraps a request body. Its idle timer runs only between reads, which is when the transport is sending the
// data.
type idleTimeoutRequestBody struct {
	io.ReadCloser
	timer *time.Timer
	limit time.Duration
}

func (u idleTimeoutRequestBody) Read(p []byte) (int, error) {
	u.timer.Stop()
	defer u.timer.Reset(u.limit)
	return u.ReadCloser.Read(p)
}

// idleTimeoutResponseBody wraps a response body. Its idle timer runs only during reads, which is when the caller waits for the
// server.
type idleTimeoutResponseBody struct {
	idle   IdleTimeoutTransport
	host   string
	body   io.ReadCloser
	timer  *time.Timer
	cancel context.CancelCauseFunc
}

func (d idleTimeoutResponseBody) Read(p []byte) (int, error) {
	d.timer.Reset(d.idle.Limit)
	defer d.timer.Stop()
	n, err := d.body.Read(p)
	if err != nil && err != io.EOF && d.idle.WrapBodyError != nil {
		err = d.idle.WrapBodyError(d.host, err)
	}
	return n, err
}

func (d idleTimeoutResponseBody) Close() error {
	defer d.cancel(nil)
	return d.body.Close()
}
