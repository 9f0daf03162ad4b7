package testkit

import (
	"testing"
	"testing/synctest"
	"time"
)

// InVirtualTime runs test in a synctest bubble, where time advances only while all goroutines are blocked. Servers in the bubble
// must use package memnet.
//
// The clock starts at a fixed time, so no test crosses the end of a day or a month by chance. That time is after the start of the
// process, which clock.SinceStart measures from. After the test's cleanups the clock keeps running, so that goroutines that only wait
// for a timer can exit.
func InVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	start := time.Date(2050, time.June, 10, 1, 0, 0, 0, time.UTC)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		t.Cleanup(func() { time.Sleep(WaitTimeout) })
		test(t)
	})
}
