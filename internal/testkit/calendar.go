package testkit

import "time"

// SleepIfMonthEndsWithin ensures that the UTC month does not change during the given span. If the month ends within the span, the
// function sleeps until the next month. Tests of real processes need this function, because they cannot use a fake clock.
func SleepIfMonthEndsWithin(span time.Duration) {
	now := time.Now().UTC()
	if left := time.Date(now.Year(), now.Month()+1, 1, 0, 0, 0, 0, time.UTC).Sub(now); left <= span {
		time.Sleep(left)
	}
}
