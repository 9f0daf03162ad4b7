package stall

import (
	"sync"
	"time"
)

// A timer runs a function at most once, on a separate goroutine. Unlike a time.Timer, it waits for that function when stopped.
type timer struct {
	delay    time.Duration
	panicked chan any // receives the function's panic value, or nil, when the function ends

	mu    sync.Mutex
	clock *time.Timer
}

func after(delay time.Duration, f func()) *timer {
	t := &timer{delay: delay, panicked: make(chan any, 1)}
	t.clock = time.AfterFunc(delay, func() {
		defer func() { t.panicked <- recover() }()
		f()
	})
	return t
}

// postpone restarts the delay, unless the timer has already fired.
func (t *timer) postpone() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.clock.Stop() {
		t.clock.Reset(t.delay)
	}
}

// stop cancels the timer's function. If the function has already started, stop waits for it to return. Call stop only once. If
// the function panicked, stop re-panics on the owner's goroutine, where the panic can be recovered.
func (t *timer) stop() (ran bool) {
	t.mu.Lock()
	ran = !t.clock.Stop()
	t.mu.Unlock()
	if ran {
		if p := <-t.panicked; p != nil {
			panic(p)
		}
	}
	return ran
}

// sleep returns true after d, or false as soon as the end channel is closed.
func sleep(end <-chan struct{}, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-end:
		return false
	}
}
