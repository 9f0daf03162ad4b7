package testkit

import "time"

// SleepIfMonthEndsWithin sleeps until the next UTC month if that begins within span, so that the month does not change for that long.
// Tests of real processes need it, because they cannot use a fake clock.
func SleepIfMonthEndsWithin(span time.Duration) {
	now := time.Now().UTC()
	if left := time.Date(now.Year(), now.Month()+1, 1, 0, 0, 0, 0, time.UTC).Sub(now); left <= span {
		time.Sleep(left)
	}
}
