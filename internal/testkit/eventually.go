package testkit

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// Patience is how long Eventually and Until wait. It is long, because the machine may be busy.
const Patience = 90 * time.Second

// Eventually waits until ok returns true. If that takes longer than Patience, t fails with what.
func Eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	Until(t, Condition(what, ok))
}

// Until repeats try until it returns nil. If that takes longer than Patience, t fails with the last error.
func Until(t testing.TB, try func() error) {
	t.Helper()
	Within(t, Patience, try)
}

// Within is Until with another time limit.
func Within(t testing.TB, patience time.Duration, try func() error) {
	t.Helper()
	// t.Context would not do: it has ended when the cleanups of t run.
	if err := Poll(context.Background(), patience, try); err != nil {
		t.Fatal(err)
	}
}

// Condition turns ok into a function for Poll, whose error names what is awaited.
func Condition(what string, ok func() bool) func() error {
	return func() error {
		if ok() {
			return nil
		}
		return errors.New("still waiting for: " + what)
	}
}

// Poll repeats try, on the caller's goroutine, until it returns nil. When patience has passed or ctx has ended,
// Poll returns an error that wraps the last one of try. In a synctest bubble it uses the bubble's clock.
func Poll(ctx context.Context, patience time.Duration, try func() error) error {
	for began := time.Now(); ; {
		tried := time.Now()
		err := try()
		if err == nil {
			return nil
		}
		waited := time.Since(began)
		if waited > patience {
			return fmt.Errorf("after %v: %w", patience, err)
		}

		// The pause grows with the wait and with the cost of a try, so that polling leaves the processors to the servers.
		pause := min(max(2*time.Millisecond, waited/100, time.Since(tried)), 300*time.Millisecond)
		if !timeutil.Sleep(ctx, pause) {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}
