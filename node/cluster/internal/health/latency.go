package health

import (
	"sync"
	"time"
)

// SlowOperationThreshold is the duration above which a disk write or a signing operation is considered slow.
const SlowOperationThreshold = time.Second

// SlowStreakTracker tracks how long one kind of operation has been continuously slow. A single fast operation ends the streak, so
// a machine that is merely busy does not look unhealthy.
//
// It is safe for concurrent use, but times one operation at a time. The zero value is ready to use.
type SlowStreakTracker struct {
	mu      sync.Mutex
	started time.Time     // start of the operation in progress; zero if there is none
	streak  time.Duration // total time of the latest consecutive slow operations
}

// TimeOperation runs the operation and records how long it takes.
func (l *SlowStreakTracker) TimeOperation(operation func() error) error {
	started := time.Now()
	l.mu.Lock()
	l.started = started
	l.mu.Unlock()

	defer func() { l.record(time.Since(started)) }()
	return operation()
}

// The method record adds a finished operation to the streak, or ends the streak if the operation was fast. The added time is
// capped, so that a single pause of the whole process does not look like persistent slowness.
func (l *SlowStreakTracker) record(took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.started = time.Time{}
	if took <= SlowOperationThreshold {
		l.streak = 0
		return
	}
	l.streak += min(took, 6*SlowOperationThreshold)
}

// SlowStreakDuration returns how long operations have been continuously slow, including a slow one in progress. It is 0 if they
// are fast.
func (l *SlowStreakTracker) SlowStreakDuration() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.started.IsZero() && time.Since(l.started) > SlowOperationThreshold {
		return l.streak + time.Since(l.started)
	}
	return l.streak
}
