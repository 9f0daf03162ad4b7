package lifecycle

import (
	"sync/atomic"
)

// LastError holds the result of the latest attempt at something. It is safe for concurrent use. The zero value holds nil.
type LastError struct{ err atomic.Pointer[error] }

// Set stores err, which may be nil.
func (l *LastError) Set(err error) { l.err.Store(&err) }

// Get returns the error that was stored last.
func (l *LastError) Get() error {
	if err := l.err.Load(); err != nil {
		return *err
	}
	return nil
}
