package httpheader

import (
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// This file parses the header Retry-After (RFC 9110, section 10.2.3).

// ParseRetryAfter returns the delay in a response's Retry-After header, or 0 if the header is missing, invalid or in the past. If
// the value is a date, the delay is measured from the response's Date header, because the server's clock may differ from ours.
// Without a Date header, it is measured from now. Callers must apply their own upper limit.
func ParseRetryAfter(h http.Header, now time.Time) time.Duration {
	value := h.Get("Retry-After")
	if strings.Trim(value, "0123456789") == "" {
		seconds, _ := strconv.ParseInt(value, 10, 32) // on overflow, ParseInt returns the largest value
		return time.Duration(seconds) * time.Second
	}

	until, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(h.Get("Date")); err == nil {
		now = sent
	}
	return min(max(until.Sub(now), 0), math.MaxInt32*time.Second)
}
