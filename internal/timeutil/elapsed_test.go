package timeutil_test

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/timeutil"
)

func TestElapsedTimeIncludesOnlyForwardClockJumps(t *testing.T) {
	start := time.Now()
	later := start.Add(time.Minute)
	for wallStep, want := range map[time.Duration]time.Duration{0: time.Minute, time.Hour: time.Hour + time.Minute, -time.Hour: time.Minute} {
		if got := timeutil.ElapsedBetween(start, testkit.TimeAfterSuspend(t, later, wallStep)); got != want {
			t.Errorf("after a minute, and a step of the wall clock by %s: got %s, want %s", wallStep, got, want)
		}
	}
}

func TestIsDueCountsTimeSpentSuspended(t *testing.T) {
	expiry := time.Now().Add(time.Hour)
	if timeutil.IsDue(expiry) {
		t.Error("an expiry in an hour is reached already")
	}
	if !timeutil.IsDue(testkit.TimeAfterSuspend(t, expiry, -2*time.Hour)) {
		t.Error("an expiry in an hour is not reached after a suspend of two hours")
	}
	if !timeutil.IsDue(time.Time{}) {
		t.Error("the zero time is not reached")
	}
}
