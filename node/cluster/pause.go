package cluster

import "time"

// pauses notices that this process did not run for a while. Not safe for concurrent use.
type pauses struct{ last *instant }

// tick reports whether more than limit has passed since the last call.
func (p *pauses) tick(now instant, limit time.Duration) bool {
	last := p.last
	p.last = &now
	return last != nil && now.since(*last) > limit
}

// stopwatch measures how long this process has been waiting for something, without most of its own pauses: a
// node that stood still must not blame others for that time. Not safe for concurrent use.
type stopwatch struct {
	last   time.Time
	waited time.Duration
}

// lap returns the time since its first call. Of the time between two calls, at most limit counts.
func (s *stopwatch) lap(now time.Time, limit time.Duration) time.Duration {
	if s.running() {
		s.waited += min(now.Sub(s.last), limit)
	}
	s.last = now
	return s.waited
}

func (s *stopwatch) running() bool { return !s.last.IsZero() }
