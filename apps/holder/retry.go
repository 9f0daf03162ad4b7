package holder

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// RetryOnTemporaryError repeats the callback while a gate returns a temporary error, and waits for the gate's Retry-After time in
// between. Sessions retry most requests themselves, but cannot read an upload's content a second time. Only uploads therefore
// need this method.
func (dev *Device) RetryOnTemporaryError(ctx context.Context, sendRequest func() error) error {
	began := time.Now()
	temporary := func(err error) (bool, time.Duration) {
		refusal, ok := errors.AsType[*grant.Error](err)
		if !ok || !vault.Temporary(refusal) {
			return false, 0
		}
		if refusal.Reason == vault.RateLimited { // only a rate limit is retried for longer than RetryTimeout
			return true, max(refusal.RetryAfter, time.Second)
		}
		return refusal.RetryAfter > 0 && time.Since(began)+refusal.RetryAfter <= dev.RetryTimeout, refusal.RetryAfter
	}
	return retry.Run(ctx, retry.Policy{For: max(dev.RetryTimeout, dev.StallLimit), If: temporary}, sendRequest)
}

// retryTransport is an http.RoundTripper that retries like Device.RetryOnTemporaryError, if the request's body can be replayed.
type retryTransport struct {
	next   http.RoundTripper
	device *Device
}

// send retries a GET once if the connection breaks during the response header. With many small files, most breaks happen there.
// Nothing else covers this case: net/http retries only if no byte has arrived, and a download resumes only within the body.
func (t retryTransport) send(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet {
		return t.next.RoundTrip(r)
	}

	var begun atomic.Bool
	trace := &httptrace.ClientTrace{GotFirstResponseByte: func() { begun.Store(true) }}
	answer, err := t.next.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	if err != nil && begun.Load() {
		return t.next.RoundTrip(r)
	}
	return answer, err
}

func (t retryTransport) RoundTrip(r *http.Request) (answer *http.Response, err error) {
	if r.Body != nil && r.GetBody == nil {
		return t.send(r)
	}

	var inDoubt bool

	// The callback returns an error only to request a retry, so ignore that error. It stores the real outcome in answer and err.
	_ = t.device.RetryOnTemporaryError(r.Context(), func() error {
		if answer != nil {
			answer.Body.Close()
			answer = nil
			r = r.Clone(r.Context())
			if r.GetBody != nil {
				if r.Body, err = r.GetBody(); err != nil {
					return nil
				}
			}
		}

		answer, err = t.send(r)
		switch {
		case err != nil:
		case answer.StatusCode == http.StatusTooManyRequests:
			return &grant.Error{Reason: vault.RateLimited, RetryAfter: vault.RetryAfter(answer.Header)}
		case answer.StatusCode == http.StatusServiceUnavailable:
			inDoubt = inDoubt || vault.MayHaveStored(r, answer)
			return &grant.Error{Reason: vault.Unavailable, RetryAfter: vault.RetryAfter(answer.Header)}
		}
		return nil
	})
	if inDoubt && answer != nil {
		answer.Header.Set(cause.HeaderName, string(cause.OutcomeUnknown))
	}
	return answer, err
}
