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
