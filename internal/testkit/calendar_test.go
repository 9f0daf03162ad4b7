package testkit

import (
	"testing"
	"time"
)

func TestSleepIfMonthEndsWithinSleepsOnlyNearMonthEnd(t *testing.T) {
	RunInVirtualTime(t, func(t *testing.T) {
		newYear := time.Date(2051, time.January, 1, 0, 0, 0, 0, time.UTC)
		for _, c := range []struct{ from, want time.Time }{
			{newYear.Add(-61 * time.Minute), newYear.Add(-61 * time.Minute)}, // more than an hour is left: no wait
			{newYear.Add(-time.Hour), newYear},
			{newYear, newYear}, // the month has just begun: no wait
		} {
			time.Sleep(time.Until(c.from))
			SleepIfMonthEndsWithin(time.Hour)
			if !time.Now().Equal(c.want) {
				t.Errorf("from %v it has waited until %v, want %v", c.from, time.Now().UTC(), c.want)
			}
		}
	})
}
