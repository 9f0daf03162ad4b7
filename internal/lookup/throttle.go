package lookup

import (
	"runtime"
	"sync/atomic"
	"time"
)

// Throttle slows down bulk work while the CPU is overloaded, so that short requests and Raft get priority. Bulk work is the
// rendering of pages, events and batch lookups.
//
// It measures load as scheduling lag: how late a sleeping goroutine wakes up. After each step of bulk work, the caller pauses for
//
//	duration of the step × number of other bulk requests × lag / lagUnit
type Throttle struct {
	InFlight func() int64 // the number of bulk requests in flight
	// lag is the scheduler lag in nanoseconds. A higher sample replaces it at once, but it falls by at most a quarter per sample.
	lag    atomic.Int64
	inUse  atomic.Bool // true if the lag field was read since the last sample
	closed <-chan struct{}
}

const (
	sampleInterval     = 10 * time.Millisecond
	idleSampleInterval = 10 * sampleInterval // used while there is no bulk work, so that an idle node wakes less often
	lagUnit            = time.Millisecond    // a smaller lag causes no pause
	maxCompetitors     = 20                  // caps the number of other requests in Throttle's formula
	maxPause           = time.Second
)

// The method watch samples the scheduler lag until the server is closed.
func (s *Throttle) watch() {
	for {
		every := sampleInterval
		if !s.inUse.Swap(false) {
			every = idleSampleInterval
		}

		began := time.Now()
		select {
		case <-s.closed:
			return
		case <-time.After(every):
		}
		lag := time.Since(began) - every
		s.lag.Store(max(int64(lag), s.lag.Load()*3/4))
	}
}

// PauseIfOverloaded pauses after a step of work, given the step's start time. If the CPU is not overloaded, it only calls
// runtime.Gosched.
func (s *Throttle) PauseIfOverloaded(stepStart time.Time) { s.pause(s.pauseFor(time.Since(stepStart))) }

// pause sleeps for delay, or until the server is closed.
func (s *Throttle) pause(delay time.Duration) {
	if delay <= 0 {
		runtime.Gosched()
		return
	}
	select {
	case <-s.closed:
	case <-time.After(delay):
	}
}

// pauseFor returns how long to pause after a step of work that took the given time.
func (s *Throttle) pauseFor(work time.Duration) time.Duration {
	s.inUse.Store(true)
	lagUnits := time.Duration(s.lag.Load()) / lagUnit
	others := time.Duration(s.InFlight() - 1) // a count, typed as a Duration only for the multiplication
	competitors := max(0, min(others, maxCompetitors))
	return min(work*competitors*lagUnits, maxPause)
}
