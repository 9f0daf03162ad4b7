package testkit

import (
	"testing"
	"time"
	"unsafe"
)

// TimeAfterSuspend returns the given time as it would read after the machine was suspended: the wall time has advanced, but the
// monotonic reading has not. If suspendedFor is negative, the result looks like a time that was recorded before the machine was
// suspended.
//
// Package time cannot set the two readings separately. The function therefore relies on the memory layout of time.Time, and
// checks the result.
func TimeAfterSuspend(t testing.TB, now time.Time, suspendedFor time.Duration) time.Time {
	t.Helper()
	later := now.Add(suspendedFor)
	if hasMonotonic := now != now.Round(0); !hasMonotonic {
		return later
	}

	layout := (*struct {
		wall      uint64
		monotonic int64
	})(unsafe.Pointer(&later))
	layout.monotonic -= int64(suspendedFor)

	if later.Sub(now) != 0 || later.Round(0).Sub(now) != suspendedFor {
		t.Errorf("cannot simulate a suspend: the layout of time.Time has changed")
	}
	return later
}
