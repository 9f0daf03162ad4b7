package holder

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Persist retries try while a gate returns a temporary error, and waits for the gate's Retry-After time in between.
// Sessions already retry all requests except uploads, whose content only the caller can read again.
func (dev *Device) Persist(ctx context.Context, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		refusal, ok := errors.AsType[*grant.Error](err)
		if !ok || !dev.waitOut(ctx, refusal, began) {
			return err
		}
	}
}

// waitOut sleeps for an error's Retry-After time, and reports whether to retry. began is the time of the first attempt.
func (dev *Device) waitOut(ctx context.Context, refusal *grant.Error, began time.Time) bool {
	pause := refusal.RetryAfter
	limit := dev.Retry
	if refusal.Reason == vault.RateLimited {
		pause = max(pause, time.Second)
		limit = max(limit, dev.StallLimit)
	}

	if pause <= 0 || !vault.Temporary(refusal) {
		return false
	}
	deadline, bounded := ctx.Deadline()
	pastDeadline := bounded && time.Until(deadline) < pause
	if time.Since(began)+pause > limit || pastDeadline {
		return false
	}

	return timeutil.Sleep(ctx, pause)
}

// retrying is an http.RoundTripper that retries like Device.Persist, if the request's body can be replayed.
type retrying struct {
	next   http.RoundTripper
	device *Device
}

// send retries a GET once if the connection breaks during the response header. With many small files, most breaks
// happen there. Nothing else covers this case: net/http retries only if no byte has arrived, and a download resumes
// only within the body.
func (t retrying) send(r *http.Request) (*http.Response, error) {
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

func (t retrying) RoundTrip(r *http.Request) (*http.Response, error) {
	for began := time.Now(); ; {
		answer, err := t.send(r)
		if err != nil || r.Body != nil && r.GetBody == nil {
			return answer, err
		}

		refusal := &grant.Error{Reason: vault.RateLimited, RetryAfter: vault.RetryAfter(answer.Header)}
		if answer.StatusCode == http.StatusServiceUnavailable {
			refusal.Reason = vault.Unavailable
		} else if answer.StatusCode != http.StatusTooManyRequests {
			return answer, nil
		}
		if !t.device.waitOut(r.Context(), refusal, began) {
			return answer, nil
		}

		answer.Body.Close()
		r = r.Clone(r.Context())
		if r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}
