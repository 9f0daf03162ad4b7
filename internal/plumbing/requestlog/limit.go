package requestlog

import (
	"sync"
	"time"
)

// An overloaded server logs at most linesPerPeriod lines of one kind in each linePeriod.
const (
	linesPerPeriod = 20
	linePeriod     = time.Minute
)

// lineLimit is the rate limit for one kind of line.
type lineLimit struct {
	mu        sync.Mutex
	periodEnd time.Duration
	written   int // in this period
	dropped   int // since the last line
}

// admit reports whether a line may be written now, and how many were dropped before it.
func (l *lineLimit) admit(now time.Duration) (dropped int, admitted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if now >= l.periodEnd {
		l.periodEnd = now + linePeriod
		l.written = 0
	}
	if l.written == linesPerPeriod {
		l.dropped++
		return 0, false
	}

	l.written++
	dropped = l.dropped
	l.dropped = 0
	return dropped, true
}
