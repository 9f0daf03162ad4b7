package timeutil

import (
	"context"
	"time"
)

// Sleep waits for d, or until ctx is done. It returns false if ctx is done, even if d is not positive. A call to Sleep can
// therefore serve as a loop condition.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// RunPeriodically calls task() immediately, and then repeatedly until ctx is done, with the given pause between calls.
func RunPeriodically(ctx context.Context, pause time.Duration, task func()) {
	tick := time.Tick(pause)
	for {
		task()
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}
