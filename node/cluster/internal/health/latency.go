package health

import (
	"sync"
	"time"
)

// SlowOperation is how long a disk write or a signature may take before it counts as slow.
const SlowOperation = time.Second

// Latency tracks for how long one kind of operation has been slow without a break. One fast operation ends the streak, so a
// machine that is merely busy does not look unhealthy.
//
// It is safe for concurrent use, but times one operation at a time. The zero value is ready to use.
type Latency struct {
	mu      sync.Mutex
	started time.Time     // of the operation in progress; zero if there is none
	streak  time.Duration // total time of the latest consecutive slow operations
}

// Measure runs operation and records how long it takes.
func (l *Latency) Measure(operation func() error) error {
	started := time.Now()
	l.mu.Lock()
	l.started = started
	l.mu.Unlock()

	defer func() { l.record(time.Since(started)) }()
	return operation()
}

// record counts a finished operation. A very long one counts only in part, because the whole process may have been paused, and
// a single pause must not look like a lasting slowness.
func (l *Latency) record(took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.started = time.Time{}
	if took <= SlowOperation {
		l.streak = 0
		return
	}
	l.streak += min(took, 6*SlowOperation)
}

// SlowFor returns the length of the current streak, including a slow operation in progress. It is 0 if there is no streak.
func (l *Latency) SlowFor() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.started.IsZero() && time.Since(l.started) > SlowOperation {
		return l.streak + time.Since(l.started)
	}
	return l.streak
}
