package testkit

import (
	"testing"
	"testing/synctest"
	"time"
)

// Virtual runs test in a synctest bubble, whose time passes only while all its goroutines wait. Servers in it use
// package memnet.
//
// The clock begins at the next whole second of real time, so it is never before the start of the process. After the
// test's cleanups it runs on, so that goroutines which only wait for a timer can end.
func Virtual(t *testing.T, test func(*testing.T)) {
	t.Helper()
	start := time.Now().Truncate(time.Second).Add(time.Second)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		t.Cleanup(func() { time.Sleep(Patience) })
		test(t)
	})
}
