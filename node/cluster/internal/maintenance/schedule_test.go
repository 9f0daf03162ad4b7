package maintenance

import (
	"testing"
	"time"
)

// The time between scrub passes is one Period, plus another Period for each full 256 MiB of state, up to MaxPassPeriod. A pass is
// spread over half of that time. If the state is below 256 MiB, a pass runs without delays.
func TestLargerStateIsScrubbedLessOften(t *testing.T) {
	byDefault := ScrubSchedule{Period: time.Hour, MaxPassPeriod: 56 * time.Hour}
	hourly := ScrubSchedule{Period: time.Hour, MaxPassPeriod: time.Hour}

	for _, tt := range []struct {
		name          string
		schedule      ScrubSchedule
		bytes         uint64
		period, takes time.Duration
	}{
		{name: "small", schedule: byDefault, bytes: 100 << 20, period: time.Hour},
		{name: "a million passports", schedule: byDefault, bytes: 1100 << 20, period: 5 * time.Hour, takes: 150 * time.Minute},
		{name: "fifty million", schedule: byDefault, bytes: 60 << 30, period: 56 * time.Hour, takes: 28 * time.Hour},
		{name: "fifty million, hourly", schedule: hourly, bytes: 60 << 30, period: time.Hour, takes: 30 * time.Minute},
	} {
		period := tt.schedule.passPeriod(tt.bytes)
		takes := tt.schedule.stepDelay(tt.bytes, 1) // a progress of 1 means the end of the pass
		if period != tt.period || takes != tt.takes {
			t.Errorf("%s: a pass of %v every %v, want %v every %v", tt.name, takes, period, tt.takes, tt.period)
		}
	}
}

// A stored time more than a minute in the future counts as very old, so that a wrong clock cannot postpone work. A time
// only slightly in the future counts as now.
func TestFutureTimestampCannotPostponeMaintenance(t *testing.T) {
	now := time.Now()
	if age := ageAt(now, now.Add(time.Hour)); age < 365*24*time.Hour {
		t.Errorf("a time from a wrong clock has the age %v, want more than any period", age)
	}
	if age := ageAt(now, now.Add(5*time.Second)); age != 0 {
		t.Errorf("a time from a clock that is 5 s ahead has the age %v, want 0", age)
	}
}
