package api

import (
	"runtime"
	"sync/atomic"
	"time"
)

// throttle slows bulk work down while the processors are overloaded, so that short requests and Raft get their time first
// (DESIGN 9, rule 9). Bulk work is the rendering of pages, events and batches of identifiers.
//
// It measures the load as scheduling lag: how late a sleeping goroutine wakes up. After each piece of bulk work, the caller
// pauses for
//
//	duration of the piece × number of other bulk requests × lag / lagUnit
type strain struct {
	crowd  func() int64 // the number of bulk requests in flight
	late   atomic.Int64 // in nanoseconds; rises at once, and falls by a quarter with each sample
	asked  atomic.Bool  // lag was read since the last sample
	closed <-chan struct{}
}

const (
	strainEvery     = 10 * time.Millisecond
	strainIdleEvery = 10 * strainEvery // while there is no bulk work, so that an idle node wakes up less often
	usuallyLate     = time.Millisecond // a smaller lag causes no pause
	mostRest        = 20               // the most other requests that count
	longestRest     = time.Second
)

// watch samples the lag until the server is closed.
func (s *strain) watch() {
	for {
		every := strainEvery
		if !s.asked.Swap(false) {
			every = strainIdleEvery
		}

		began := time.Now()
		select {
		case <-s.closed:
			return
		case <-time.After(every):
		}
		late := time.Since(began) - every
		s.late.Store(max(int64(late), s.late.Load()*3/4))
	}
}

// pauseAfter pauses after a piece of work that started at began. Without overload, it only yields the processor.
func (s *strain) rest(began time.Time) { s.pause(s.restOf(time.Since(began))) }

// pause sleeps for delay, or until the server is closed.
func (s *strain) pause(rest time.Duration) {
	if rest <= 0 {
		runtime.Gosched()
		return
	}
	select {
	case <-s.closed:
	case <-time.After(rest):
	}
}

// pauseFor returns how long to pause after a piece of work of this duration.
func (s *strain) restOf(work time.Duration) time.Duration {
	s.asked.Store(true)
	late := time.Duration(s.late.Load()) / usuallyLate
	others := time.Duration(s.crowd() - 1)
	return min(work*max(0, min(others, mostRest))*late, longestRest)
}
