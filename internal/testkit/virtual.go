package testkit

import (
	"testing"
	"testing/synctest"
	"time"
)

// Virtual runs test in a synctest bubble, whose time passes only while all its goroutines wait. Servers in it use
// package memnet.
//
// The clock begins at one fixed time, so no test meets the end of a day or a month by chance. That time is after the
// start of the process, which clock.Steady counts from. After the test's cleanups the clock runs on, so that goroutines
// which only wait for a timer can end.
func Virtual(t *testing.T, test func(*testing.T)) {
	t.Helper()
	start := time.Date(2050, time.June, 10, 1, 0, 0, 0, time.UTC)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		t.Cleanup(func() { time.Sleep(Patience) })
		test(t)
	})
}
