package cluster

import (
	"sync"
	"sync/atomic"
	"time"
)

// slowStep is how long a write to the disk, or a signature, may take before it counts as slow.
const slowStep = time.Second

// pace times one kind of step. One quick step ends a run of slow ones, so a busy machine does not look sick.
// Safe for concurrent use, with one step at a time.
type pace struct {
	mu    sync.Mutex
	began time.Time     // of the step under way; zero if there is none
	slow  time.Duration // taken by the last steps, which were all slow
}

// time runs one step.
func (p *pace) time(step func() error) error {
	began := time.Now()
	p.mu.Lock()
	p.began = began
	p.mu.Unlock()
	defer func() { p.note(time.Since(began)) }()
	return step()
}

// note counts a step that has ended. A long one counts only in part: the process may have stood still.
func (p *pace) note(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began = time.Time{}
	p.slow += min(took, 6*slowStep)
	if took <= slowStep {
		p.slow = 0
	}
}

// slowFor returns how long the present run of slow steps has taken, or 0.
func (p *pace) slowFor() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.began.IsZero() && time.Since(p.began) > slowStep {
		return p.slow + time.Since(p.began)
	}
	return p.slow
}

// lastError is the outcome of the last try of something. Safe for concurrent use.
type lastError struct{ err atomic.Pointer[error] }

func (l *lastError) set(err error) { l.err.Store(&err) }

func (l *lastError) get() error {
	if err := l.err.Load(); err != nil {
		return *err
	}
	return nil
}
