package httpheader

import (
	"math"
	"net/http"
	"testing"
	"time"
)

func TestRetryAfterIsParsedAsSecondsOrDate(t *testing.T) {
	const longest = math.MaxInt32 * time.Second
	now := time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)

	for _, test := range []struct {
		value, date string
		want        time.Duration
	}{
		{value: ""},
		{value: "-5"},
		{value: "+5"},
		{value: "1.5"},
		{value: "99999999999999999999x"},
		{value: "Mon, 05 Jan 2026 11:00:00 GMT"},
		{value: "060", want: time.Minute},
		{value: "99999999999999999999", want: longest},
		{value: "Fri, 31 Dec 9999 23:59:59 GMT", want: longest},
		{value: "Mon, 05 Jan 2026 12:01:00 GMT", want: time.Minute},
		{value: "Monday, 05-Jan-26 12:01:00 GMT", want: time.Minute},
		{value: "Mon Jan  5 12:01:00 2026", date: "today", want: time.Minute},
		{value: "Mon, 05 Jan 2026 11:00:00 GMT", date: "Mon, 05 Jan 2026 10:59:00 GMT", want: time.Minute},
	} {
		if got := ParseRetryAfter(http.Header{"Retry-After": {test.value}, "Date": {test.date}}, now); got != test.want {
			t.Errorf("Retry-After %q with Date %q: got %v, want %v", test.value, test.date, got, test.want)
		}
	}
}
