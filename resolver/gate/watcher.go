package gate

import (
	"errors"
	"time"
)

// A file is transferred in chunks. Between two chunks the gate checks whether the grant has ended, and extends the
// connection's deadline.
const (
	partBytes = 256 << 10
	partPause = 100 * time.Millisecond // on a slow connection, a shorter chunk ends after this time
	partTime  = time.Minute            // the deadline for one chunk
)

var errClientGone = errors.New("the client has disconnected")

// transferMonitor aborts an upload or a download that is no longer allowed.
type watcher struct {
	ended   func() error // a cheap check whether the grant has ended, for each chunk; nil for a holder
	allowed func() error // the full access check, once a second

	checked, rechecked time.Time // the times of the last check, and of the last full check
	passed             int64     // bytes transferred since the last check
}

// watch starts monitoring with these checks.
func (w *watcher) watch(ended, allowed func() error) {
	now := time.Now()
	*w = watcher{ended: ended, allowed: allowed, checked: now, rechecked: now}
}

// runDueChecks runs the checks that are due before more bytes are transferred. It calls renew with a new deadline for each
// chunk.
func (w *watcher) pass(renew func(time.Time) error) error {
	now := time.Now()
	if w.passed < partBytes && now.Sub(w.checked) < partPause {
		return nil
	}

	w.passed = 0
	w.checked = now
	_ = renew(now.Add(partTime)) // not every server supports deadlines

	switch {
	case now.Sub(w.rechecked) >= time.Second:
		w.rechecked = now
		return w.allowed()
	case w.ended != nil:
		return w.ended()
	}
	return nil
}
