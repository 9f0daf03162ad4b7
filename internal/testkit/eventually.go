package testkit

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// WaitTimeout is how long Eventually and RetryUntilOK wait. It is long, because the machine may be busy.
const WaitTimeout = 90 * time.Second

// Eventually waits until condition() returns true. After WaitTimeout, it fails t with a message that includes description.
func Eventually(t testing.TB, description string, condition func() bool) {
	t.Helper()
	RetryUntilOK(t, ConditionAsErrorFunc(description, condition))
}

// RetryUntilOK calls try() until it returns nil. After WaitTimeout, it fails t with the last error.
func RetryUntilOK(t testing.TB, try func() error) {
	t.Helper()
	RetryUntilOKWithin(t, WaitTimeout, try)
}

// RetryUntilOKWithin is like RetryUntilOK, with the given timeout.
func RetryUntilOKWithin(t testing.TB, timeout time.Duration, try func() error) {
	t.Helper()
	// Do not use t.Context, which is already cancelled when t's cleanups run.
	if err := PollUntilOK(context.Background(), timeout, try); err != nil {
		t.Fatal(err)
	}
}

// ConditionAsErrorFunc adapts condition() for PollUntilOK. While condition() is false, the returned function fails with an error
// that includes the description.
func ConditionAsErrorFunc(description string, condition func() bool) func() error {
	return func() error {
		if condition() {
			return nil
		}
		return errors.New("still waiting for: " + description)
	}
}

// PollUntilOK calls try() on the caller's goroutine until it returns nil. When the timeout expires or ctx is done, PollUntilOK
// returns an error that wraps the last attempt's error. In a synctest bubble, PollUntilOK uses the bubble's clock.
func PollUntilOK(ctx context.Context, timeout time.Duration, try func() error) error {
	for began := time.Now(); ; {
		tried := time.Now()
		err := try()
		if err == nil {
			return nil
		}
		waited := time.Since(began)
		if waited > timeout {
			return fmt.Errorf("after %v: %w", timeout, err)
		}

		// The pause grows with the time waited and with the cost of an attempt, so that polling does not starve the servers of
		// CPU.
		pause := min(max(2*time.Millisecond, waited/100, time.Since(tried)), 300*time.Millisecond)
		if !timeutil.Sleep(ctx, pause) {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}
