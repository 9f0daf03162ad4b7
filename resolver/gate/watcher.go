package gate

import (
	"errors"
	"time"
)

// A file is transferred in parts. Between two parts the gate checks whether the grant has ended, and gives the
// connection more time.
const (
	partBytes = 256 << 10
	partPause = 100 * time.Millisecond // after which a shorter part counts as whole
	partTime  = time.Minute            // for one part
)

var errClientGone = errors.New("the client has disconnected")

// watcher aborts a transfer that is no longer allowed.
type watcher struct {
	ended   func() error // for each part: has the grant ended? nil for a holder
	allowed func() error // each second: the whole check again

	checked, rechecked time.Time
	passed             int64 // bytes since checked
}

func (w *watcher) watch(ended, allowed func() error) {
	now := time.Now()
	*w = watcher{ended: ended, allowed: allowed, checked: now, rechecked: now}
}

// pass runs the checks that are due before more bytes are transferred. It calls renew with a new deadline for each part.
func (w *watcher) pass(renew func(time.Time) error) error {
	now := time.Now()
	if w.passed < partBytes && now.Sub(w.checked) < partPause {
		return nil
	}
	w.passed = 0
	w.checked = now
	_ = renew(now.Add(partTime)) // not every server has deadlines
	switch {
	case now.Sub(w.rechecked) >= time.Second:
		w.rechecked = now
		return w.allowed()
	case w.ended != nil:
		return w.ended()
	}
	return nil
}
