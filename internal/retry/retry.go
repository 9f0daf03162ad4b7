// Package retry repeats a call that has failed, for a limited time. Loops that track progress, or share one limit among
// many calls (package listretry), do not use it.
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

// Forever, as Policy.For, leaves the limit to the context.
const Forever = time.Duration(math.MaxInt64)

// Policy says which failures are retried, how often and for how long.
type Policy struct {
	// For is how long after the first try's start another try may start. With 0, there is one try.
	For time.Duration

	// First is the first pause. It doubles with each try, up to Max. Without Max, all pauses are equal.
	First, Max time.Duration

	// Jitter shortens each pause by up to half, so that many clients do not come back at once.
	Jitter bool

	// If reports whether another try can help, and the shortest pause before it, such as a server's Retry-After.
	// It is called once for each failure. Without If, all errors are retried.
	If func(error) (again bool, atLeast time.Duration)
}

// On returns a Policy.If that retries the errors that match target.
func On(target error) func(error) (bool, time.Duration) {
	return func(err error) (bool, time.Duration) { return errors.Is(err, target), 0 }
}

// Do calls try until it succeeds or p gives up. It returns the last try's result and error, also if ctx has ended. If an
// earlier try may have stored a write, that error has the cause outcome-unknown.
//
// The last pause is shortened, so that the last try starts at the limit. A pause that If demands is never shortened: Do
// gives up at once if that pause would pass the limit or the deadline of ctx.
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

// Run is Do for a call without a result.
func Run(ctx context.Context, p Policy, try func() error) error {
	_, err := Do(ctx, p, func() (struct{}, error) { return struct{}{}, try() })
	return err
}
