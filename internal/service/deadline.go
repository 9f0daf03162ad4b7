package service

import (
	"sync"
	"time"
)

// deadline is the read or the write deadline of a connection. http.Server sets up to seven deadlines for each
// request, and nearly all are replaced before they pass. So set usually only notes the time. The timer is set
// when it would fire too late, and looks at the note when it fires. A connection in use thus sets its timer
// once in wire.HeaderTimeout.
type deadline struct {
	apply func(time.Time) error // sets the deadline of the connection itself

	mu     sync.Mutex  // guards the fields below
	at     time.Time   // the deadline; zero: none
	timer  *time.Timer // nil before the first deadline
	fires  time.Time   // when the timer fires; zero: it is not set
	passed bool        // the connection itself has a deadline, which has passed
}

// longAgo is before every deadline that is still to come. http.Server interrupts a read with such a deadline.
var longAgo = time.Unix(1, 0)

// set sets the deadline. Like net.Conn, it takes the zero time for no deadline.
func (d *deadline) set(at time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.at = at
	switch {
	case !at.IsZero() && !at.After(longAgo):
		d.passed = true
		return d.apply(at)
	case !at.IsZero() && (d.fires.IsZero() || at.Before(d.fires)):
		d.fire(at)
	}

	if d.passed {
		d.passed = false
		return d.apply(time.Time{})
	}
	return nil
}

// fire sets the timer. The caller holds d.mu.
func (d *deadline) fire(at time.Time) {
	d.fires = at
	if d.timer == nil {
		d.timer = time.AfterFunc(time.Until(at), d.look)
		return
	}
	d.timer.Reset(time.Until(at))
}

// look is called when the timer fires.
func (d *deadline) look() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fires = time.Time{}
	switch {
	case d.at.IsZero() || d.passed:
	case time.Until(d.at) > 0:
		d.fire(d.at)
	default:
		d.passed = true
		_ = d.apply(longAgo) // an error means that the connection is closed
	}
}

// stop ends the timer of a connection that is being closed.
func (d *deadline) stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.timer != nil {
		d.timer.Stop()
	}
	d.at = time.Time{}
}
