package testkit

import "time"

// AvoidMonthEnd waits for the next month in UTC if it begins within span, so that the month stays the same for that long.
// It is for tests of real processes, which cannot be given another clock.
func AvoidMonthEnd(span time.Duration) {
	now := time.Now().UTC()
	if left := time.Date(now.Year(), now.Month()+1, 1, 0, 0, 0, 0, time.UTC).Sub(now); left <= span {
		time.Sleep(left)
	}
}
