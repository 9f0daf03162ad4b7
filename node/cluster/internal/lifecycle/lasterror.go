package lifecycle

import (
	"sync/atomic"
)

// LastError stores the result of a repeated task's latest run. It is safe for concurrent use. The zero value holds nil.
type LastError struct{ err atomic.Pointer[error] }

func (l *LastError) Set(err error) { l.err.Store(&err) }

func (l *LastError) Get() error {
	if err := l.err.Load(); err != nil {
		return *err
	}
	return nil
}
