package lifecycle

import (
	"context"
	"sync"
	"sync/atomic"
)

// Mutex is a mutex for locks that are held across a wait. A caller can give up when its context ends. It is built on a
// channel, because a goroutine that is blocked on a sync.Mutex stops the fake clock of testing/synctest.
//
// The zero value is an unlocked mutex.
type Mutex struct {
	once sync.Once
	held chan struct{} // holds one value while the mutex is locked
}

func (m *Mutex) channel() chan struct{} {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Lock waits for the lock.
func (m *Mutex) Lock() { m.channel() <- struct{}{} }

// LockContext reports whether it got the lock before ctx ended.
func (m *Mutex) LockContext(ctx context.Context) bool {
	select {
	case m.channel() <- struct{}{}:
	case <-ctx.Done():
		return false
	}

	if ctx.Err() != nil { // both cases were ready, and select chose the lock
		m.Unlock()
		return false
	}
	return true
}

// TryLock takes the lock if it is free, and reports whether it did.
func (m *Mutex) TryLock() bool {
	select {
	case m.channel() <- struct{}{}:
		return true
	default:
		return false
	}
}

// Unlock releases the lock.
func (m *Mutex) Unlock() { <-m.channel() }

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
