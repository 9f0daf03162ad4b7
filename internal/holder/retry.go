package holder

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Persist calls try again while a gate refuses it for now, after the time that the gate names. Her sessions do that
// themselves for each request but an upload, whose content only the caller can read again.
func (dev *Device) Persist(ctx context.Context, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		refusal, ok := errors.AsType[*grant.Error](err)
		if !ok || !dev.waitOut(ctx, refusal, began) {
			return err
		}
	}
}

// waitOut waits as long as a refusal says, and reports whether the request may be repeated. began is its first attempt.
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

	select {
	case <-time.After(pause):
		return true
	case <-ctx.Done():
		return false
	}
}

// retrying is Device.Persist for each request whose body can be sent again.
type retrying struct {
	next   http.RoundTripper
	device *Device
}

func (t retrying) RoundTrip(r *http.Request) (*http.Response, error) {
	for began := time.Now(); ; {
		answer, err := t.next.RoundTrip(r)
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
