package timeutil

import (
	"context"
	"time"
)

// This file waits for a time, or until a context ends.

// Sleep waits for d, or until ctx ends. It reports whether ctx is still live, so a loop on it ends even if d is not positive.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Every calls do at once, and again after each pause, until ctx is done.
func Every(ctx context.Context, pause time.Duration, do func()) {
	tick := time.Tick(pause)
	for {
		do()
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}
