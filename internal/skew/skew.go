// Package skew compares this machine's clock with a server's, as the header Date states it.
//
// Date is not signed. Use it to date what others will check, and to explain a refusal. Never judge the age of a proof by it:
// whoever replays an old proof can also send an old Date.
package skew

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// tolerance is the largest offset that counts as none.
	tolerance = 15 * time.Second

	// maxCorrection is the largest offset that Correct applies. No proof verifies by a clock that is further off, so a larger
	// correction could only pass a server's wrong time on.
	maxCorrection = 10 * time.Minute
)

// Clock estimates a server's time from its latest response. The zero value is ready, and safe for concurrent use.
type Clock struct {
	ahead atomic.Pointer[time.Duration] // of time.Now; nil before the first response
}

// Observe reads the header of a response that has just arrived. sent is when its request began. A response that may come
// from a cache is ignored.
func (c *Clock) Observe(sent time.Time, header http.Header) {
	date, err := http.ParseTime(header.Get("Date"))
	if err != nil || header.Get("Age") != "" || strings.Contains(header.Get("Cache-Control"), "max-age") {
		return
	}

	// The server read its clock at some time during the request, and rounded down to a second. Assume the smallest offset
	// that fits, so that a slow response does not look like a wrong clock.
	ahead := max(time.Until(date), 0)
	if latest := date.Add(time.Second); latest.Before(sent) {
		ahead = latest.Sub(sent)
	}
	c.ahead.Store(&ahead)
}

// Now returns the server's time. known is false until a response has stated it.
func (c *Clock) Now() (now time.Time, known bool) {
	ahead := c.ahead.Load()
	if ahead == nil {
		return time.Time{}, false
	}
	return time.Now().Add(*ahead), true
}

// Source is a Clock, or a client that has one.
type Source interface {
	Now() (now time.Time, known bool)
}

// Reading is one moment on both clocks. They are equal if the offset is small or unknown.
type Reading struct {
	Local  time.Time
	Server time.Time
}

// Read compares local, the present time on this machine, with the server's.
func Read(local time.Time, server Source) Reading {
	now, known := server.Now()
	if !known || local.Sub(now).Abs() <= tolerance {
		return Reading{Local: local, Server: local}
	}
	return Reading{Local: local, Server: now}
}

// Differs reports whether the clocks disagree.
func (r Reading) Differs() bool { return !r.Local.Equal(r.Server) }

// Correct returns the server's time, or the local time if they are more than ten minutes apart.
func (r Reading) Correct() time.Time {
	if r.Local.Sub(r.Server).Abs() > maxCorrection {
		return r.Local
	}
	return r.Server
}

// Explain adds to err by how much the clocks disagree, if they do. server names the other side, such as "registry".
// err may be nil.
func (r Reading) Explain(err error, server string) error {
	if err == nil || !r.Differs() {
		return err
	}

	direction := "ahead of"
	if r.Local.Before(r.Server) {
		direction = "behind"
	}
	return fmt.Errorf("%w. This machine's clock is %s %s the %s's: set it to the correct time. "+
		"If it is correct, tell the %[4]s's operator", err, inWords(r.Local.Sub(r.Server).Abs()), direction, server)
}

// inWords rounds d to the largest unit of which it has about two or more.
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
