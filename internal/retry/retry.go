// Package retry retries a failed call for a limited time. It is not meant for loops that track progress, or for calls that share
// one time limit (see package listretry).
package retry

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/timeutil"
)

// Forever is a value for Policy.For that retries until the context is done.
const Forever = time.Duration(math.MaxInt64)

// Policy says which failures are retried, how often and for how long.
type Policy struct {
	// The For field is the time limit: the last attempt starts at most this long after the first. With 0, there is only one
	// attempt.
	For time.Duration

	// First is the initial backoff. It doubles after each attempt, up to Max. If Max is 0, the backoff is constant.
	First, Max time.Duration

	// Jitter randomly shortens each backoff by up to half, so that clients do not all retry at once.
	Jitter bool

	// The If function reports whether an error is retryable, and returns a minimum delay before the retry, such as a server's
	// Retry-After. It is called once for each failure. When it is nil, all errors are retried.
	If func(error) (again bool, atLeast time.Duration)
}

// IfErrorIs returns a function for the Policy.If field that retries the errors that match target.
func IfErrorIs(target error) func(error) (bool, time.Duration) {
	return func(err error) (bool, time.Duration) { return errors.Is(err, target), 0 }
}

// Do calls the try function until it succeeds or the policy gives up. It returns the last attempt's result and error, even if ctx
// is done. If an earlier attempt may have stored a write, the error has the cause "outcome-unknown".
//
// The last backoff is shortened, so that the last attempt starts at the time limit. A minimum delay from p.If is never shortened:
// Do gives up at once if that delay would exceed the time limit or the deadline of ctx.
func Do[T any](ctx context.Context, p Policy, try func() (T, error)) (T, error) {
	began := time.Now()
	var earlier cause.Cause
	for pause := p.First; ; pause = max(p.First, min(2*pause, p.Max)) {
		result, err := try()
		if err == nil {
			return result, nil
		}
		if cause.Of(err) == cause.OutcomeUnknown {
			earlier = cause.OutcomeUnknown
		} else {
			err = earlier.Attach(err)
		}

		again, atLeast := true, time.Duration(0)
		if p.If != nil {
			again, atLeast = p.If(err)
		}
		left := p.For - time.Since(began)
		deadline, hasDeadline := ctx.Deadline()
		if !again || left <= 0 || atLeast > left || hasDeadline && atLeast > time.Until(deadline) {
			return result, err
		}

		wait := pause
		if p.Jitter {
			wait -= rand.N(pause/2 + 1)
		}
		if !timeutil.Sleep(ctx, max(min(wait, left), atLeast)) {
			return result, err
		}
	}
}

// Run is like Do, for a call without a result.
func Run(ctx context.Context, p Policy, try func() error) error {
	_, err := Do(ctx, p, func() (struct{}, error) { return struct{}{}, try() })
	return err
}
