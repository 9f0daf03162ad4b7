package testkit

import (
	"testing"
	"testing/synctest"
	"time"
)

// RunInVirtualTime runs the test in a synctest bubble, where time advances only while all goroutines are blocked. Servers in the
// bubble must use package memnet.
//
// The clock starts at a fixed time, so no test crosses the end of a day or a month by chance. The fixed time must be after the
// real start of the process, or clock.SinceStart would be negative. The clock keeps running after the test's cleanups, so that
// goroutines that are only waiting for a timer can exit.
func RunInVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	start := time.Date(2050, time.June, 10, 1, 0, 0, 0, time.UTC)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		t.Cleanup(func() { time.Sleep(WaitTimeout) })
		test(t)
	})
}
