package input

import (
	"errors"
	"time"
)

// ParseMonth parses a month in one of several formats, and returns it in the form 2026-01. It rejects a full date, because the
// user may not have meant the whole month.
func ParseMonth(userInput string) (string, error) {
	for _, layout := range []string{"2006-1", "2006/1", "2006.1", "1-2006", "1/2006", "1.2006", "January 2006", "Jan 2006"} {
		if t, err := time.Parse(layout, spaced(userInput)); err == nil {
			return t.Format("2006-01"), nil
		}
	}
	return "", errors.New("expected a year and a month, such as 2026-01")
}
