package uploads

import (
	"errors"
	"time"
)

// A file is transferred in chunks. Between two chunks the gate checks whether the grant has ended, and extends the
// connection's deadline.
const (
	ChunkBytes    = 256 << 10
	chunkInterval = 100 * time.Millisecond // on a slow connection, a chunk ends early after this time
	chunkTimeout  = time.Minute            // the deadline for one chunk
)

// ErrClientGone means that the connection broke during a transfer.
var ErrClientGone = errors.New("the client has disconnected")

// TransferMonitor aborts an upload or a download that is no longer allowed.
type TransferMonitor struct {
	// checkEnded cheaply checks, for each chunk, that the grant has not ended. It is nil for a holder, who needs no grant.
	checkEnded   func() error
	checkAllowed func() error // the full access check, which runs once a second

	lastCheck, lastFullCheck time.Time
	unchecked                int64 // bytes transferred since the last check
}

// SetAccessChecks starts monitoring. checkNotEnded is the cheap per-chunk check, and may be nil. checkAllowed is
// the full access check, which runs once a second.
func (w *TransferMonitor) SetAccessChecks(checkNotEnded, checkAllowed func() error) {
	now := time.Now()
	*w = TransferMonitor{checkEnded: checkNotEnded, checkAllowed: checkAllowed, lastCheck: now, lastFullCheck: now}
}

// AddTransferred records that byteCount more bytes were transferred.
func (w *TransferMonitor) AddTransferred(byteCount int64) { w.unchecked += byteCount }

// CheckAccessIfDue runs the checks that are due before more bytes are transferred. For each chunk, it passes a new deadline to the
// setDeadline function.
func (w *TransferMonitor) CheckAccessIfDue(setDeadline func(time.Time) error) error {
	now := time.Now()
	if w.unchecked < ChunkBytes && now.Sub(w.lastCheck) < chunkInterval {
		return nil
	}

	w.unchecked = 0
	w.lastCheck = now
	_ = setDeadline(now.Add(chunkTimeout)) // not every server supports deadlines

	switch {
	case now.Sub(w.lastFullCheck) >= time.Second:
		w.lastFullCheck = now
		return w.checkAllowed()
	case w.checkEnded != nil:
		return w.checkEnded()
	}
	return nil
}
