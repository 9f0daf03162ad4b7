package api

import (
	"runtime"
	"sync/atomic"
	"time"
)

// strain measures how overloaded the processors are, by how late a goroutine wakes up. Work that can wait
// (pages, events, batches of identifiers) pauses after each piece. The pause is the length of the piece,
// times the number of other requests that want such work, times the lateness in units of usuallyLate. So all
// this work together uses only the processor time that short requests and the node's own work for the cluster
// leave over (DESIGN 9, rule 9).
type strain struct {
	crowd  func() int64 // how many requests want such work done now
	late   atomic.Int64 // ns; rises at once, falls by a quarter with each measurement
	asked  atomic.Bool  // somebody asked for the lateness since the last measurement
	closed <-chan struct{}
}

const (
	strainEvery     = 10 * time.Millisecond // between two measurements
	strainIdleEvery = 10 * strainEvery      // the same while nobody asks: an idle node need not wake up so often
	usuallyLate     = time.Millisecond      // the unit of lateness; less causes no pause
	mostRest        = 20                    // the most other requests that count
	longestRest     = time.Second
)

// watch measures until closed is closed.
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

// rest pauses after a piece of work that started at began. If the processors have time, it only lets requests
// go first that are ready to run.
func (s *strain) rest(began time.Time) { s.pause(s.restOf(time.Since(began))) }

// pause waits for rest, or until the server is closed.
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

func (s *strain) restOf(work time.Duration) time.Duration {
	s.asked.Store(true)
	late := time.Duration(s.late.Load()) / usuallyLate
	others := time.Duration(s.crowd() - 1)
	return min(work*max(0, min(others, mostRest))*late, longestRest)
}
