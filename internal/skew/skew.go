// Package skew compares this machine's clock with a server's, using the HTTP Date header.
//
// The header is not signed. Use it to timestamp data that others will verify, and to explain a rejection. Never use it to check a
// proof's age: an attacker who replays an old proof can also send an old Date.
package skew

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// tolerance is the largest clock offset that is ignored.
	tolerance = 15 * time.Second

	// maxCorrection is the largest offset that CorrectedTime applies. If the local clock had a larger error, proofs would already
	// fail verification. A larger offset therefore means that the server's time is wrong, so CorrectedTime ignores that time.
	maxCorrection = 10 * time.Minute
)

// ServerClock estimates a server's time from its latest response. The zero value is ready to use. It is safe for concurrent use.
type ServerClock struct {
	ahead atomic.Pointer[time.Duration] // the server's time minus the local time; nil before the first response
}

// UpdateFromResponse updates the estimate from the headers of a response that has just arrived. sentAt is the time at which the
// request was sent. Responses that may come from a cache are ignored.
func (c *ServerClock) UpdateFromResponse(sentAt time.Time, responseHeader http.Header) {
	date, err := http.ParseTime(responseHeader.Get("Date"))
	if err != nil || responseHeader.Get("Age") != "" || strings.Contains(responseHeader.Get("Cache-Control"), "max-age") {
		return
	}

	// The server read its clock at some time during the request, and rounded the time down to a second. Assume the smallest clock
	// offset that is consistent with this, so that a slow response does not look like a wrong clock.
	ahead := max(time.Until(date), 0)
	if latest := date.Add(time.Second); latest.Before(sentAt) {
		ahead = latest.Sub(sentAt)
	}
	c.ahead.Store(&ahead)
}

// Now returns the estimated server time. The second result is false until a response with a Date header has been observed.
func (c *ServerClock) Now() (now time.Time, known bool) {
	ahead := c.ahead.Load()
	if ahead == nil {
		return time.Time{}, false
	}
	return time.Now().Add(*ahead), true
}

// ServerTimeSource provides a server's estimated time. It is a ServerClock, or a client that contains one.
type ServerTimeSource interface {
	Now() (now time.Time, known bool)
}

// ClockComparison holds the local time and the server's time at one moment. If the offset between the clocks is small or unknown,
// both fields hold the local time.
type ClockComparison struct {
	Local  time.Time
	Server time.Time
}

// CompareClocks compares this machine's current time, passed as "local", with the server's estimated time.
func CompareClocks(local time.Time, server ServerTimeSource) ClockComparison {
	now, known := server.Now()
	if !known || local.Sub(now).Abs() <= tolerance {
		return ClockComparison{Local: local, Server: local}
	}
	return ClockComparison{Local: local, Server: now}
}

// ClocksDiffer reports whether the clocks disagree.
func (r ClockComparison) ClocksDiffer() bool { return !r.Local.Equal(r.Server) }

// CorrectedTime returns the server's time, or the local time if the clocks are more than ten minutes apart.
func (r ClockComparison) CorrectedTime() time.Time {
	if r.Local.Sub(r.Server).Abs() > maxCorrection {
		return r.Local
	}
	return r.Server
}

// AnnotateError appends the clock offset to err if the clocks disagree. serverName names the other side, such as
// "registry". err may be nil.
func (r ClockComparison) AnnotateError(err error, serverName string) error {
	if err == nil || !r.ClocksDiffer() {
		return err
	}

	direction := "ahead of"
	if r.Local.Before(r.Server) {
		direction = "behind"
	}
	return fmt.Errorf("%w. This machine's clock is %s %s the %s's: set it to the correct time. "+
		"If it is correct, tell the %[4]s's operator", err, inWords(r.Local.Sub(r.Server).Abs()), direction, serverName)
}

// inWords formats d in days, hours, minutes or seconds. It uses the largest unit that gives a number of about two or more.
func inWords(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 47*time.Hour:
		return fmt.Sprintf("%d days", d.Round(day)/day)
	case d >= 115*time.Minute:
		return fmt.Sprintf("%d hours", d.Round(time.Hour)/time.Hour)
	case d >= 115*time.Second:
		return fmt.Sprintf("%d minutes", d.Round(time.Minute)/time.Minute)
	}
	return fmt.Sprintf("%d seconds", d.Round(5*time.Second)/time.Second)
}
