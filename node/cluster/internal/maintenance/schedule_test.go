package maintenance

import (
	"testing"
	"time"
)

func TestScrubPassPeriodGrowsWithStateSize(t *testing.T) {
	byDefault := Schedule{Period: time.Hour, MaxPassPeriod: 56 * time.Hour}
	hourly := Schedule{Period: time.Hour, MaxPassPeriod: time.Hour}

	for _, tt := range []struct {
		name          string
		schedule      Schedule
		bytes         uint64
		period, takes time.Duration
	}{
		{"small", byDefault, 100 << 20, time.Hour, 0},
		{"a million passports", byDefault, 1100 << 20, 5 * time.Hour, 150 * time.Minute},
		{"fifty million", byDefault, 60 << 30, 56 * time.Hour, 28 * time.Hour},
		{"fifty million, hourly", hourly, 60 << 30, time.Hour, 30 * time.Minute},
	} {
		period := tt.schedule.passPeriod(tt.bytes)
		takes := tt.schedule.stepDelay(tt.bytes, 1)
		if period != tt.period || takes != tt.takes {
			t.Errorf("%s: a pass of %v every %v, want %v every %v", tt.name, takes, period, tt.takes, tt.period)
		}
	}
}

func TestTimeInTheFutureIsDue(t *testing.T) {
	now := time.Now()
	if age := ageAt(now, now.Add(time.Hour)); age < 365*24*time.Hour {
		t.Errorf("a time from a wrong clock has the age %v, want more than any period", age)
	}
	if age := ageAt(now, now.Add(5*time.Second)); age != 0 {
		t.Errorf("a time from a clock that is 5 s ahead has the age %v, want 0", age)
	}
}
