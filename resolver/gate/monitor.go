package gate

import (
	"errors"
	"time"
)

// A file is transferred in chunks. Between two chunks the gate checks whether the grant has ended, and extends the
// connection's deadline.
const (
	chunkBytes    = 256 << 10
	chunkInterval = 100 * time.Millisecond // on a slow connection, a shorter chunk ends after this time
	chunkTimeout  = time.Minute            // the deadline for one chunk
)

var errClientGone = errors.New("the client has disconnected")

// transferMonitor aborts an upload or a download that is no longer allowed.
type transferMonitor struct {
	checkEnded   func() error // a cheap check whether the grant has ended, for each chunk; nil for a holder
	checkAllowed func() error // the full access check, once a second

	lastCheck, lastFullCheck time.Time // the times of the last check, and of the last full check
	unchecked                int64     // bytes transferred since the last check
}

// watch starts monitoring with these checks.
func (w *transferMonitor) watch(ended, allowed func() error) {
	now := time.Now()
	*w = transferMonitor{checkEnded: ended, checkAllowed: allowed, lastCheck: now, lastFullCheck: now}
}

// transferred counts n more bytes.
func (w *transferMonitor) transferred(n int64) { w.unchecked += n }

// runDueChecks runs the checks that are due before more bytes are transferred. It calls renew with a new deadline for each
// chunk.
func (w *transferMonitor) runDueChecks(renew func(time.Time) error) error {
	now := time.Now()
	if w.unchecked < chunkBytes && now.Sub(w.lastCheck) < chunkInterval {
		return nil
	}

	w.unchecked = 0
	w.lastCheck = now
	_ = renew(now.Add(chunkTimeout)) // not every server supports deadlines

	switch {
	case now.Sub(w.lastFullCheck) >= time.Second:
		w.lastFullCheck = now
		return w.checkAllowed()
	case w.checkEnded != nil:
		return w.checkEnded()
	}
	return nil
}
