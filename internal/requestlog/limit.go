package requestlog

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// An overloaded server logs at most linesPerPeriod lines of one kind in each linePeriod.
const (
	linesPerPeriod = 20
	linePeriod     = time.Minute
)

// LogRateLimiter rate-limits one kind of log line. The zero value is ready to use. It is safe for concurrent use.
type LogRateLimiter struct {
	mu        sync.Mutex
	periodEnd time.Time
	written   int // lines logged in the current period

	dropped int        // lines dropped since their number was last logged
	level   slog.Level // highest level among the dropped lines
}

// Log writes a line, unless this period's limit has been reached. If lines were dropped, it logs their number when the period
// ends.
func (l *LogRateLimiter) Log(log *slog.Logger, level slog.Level, message string, keysAndValues ...any) {
	if l.admit(log, level, message) {
		log.Log(context.Background(), level, message, keysAndValues...)
	}
}

func (l *LogRateLimiter) admit(log *slog.Logger, level slog.Level, message string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	if now := time.Now(); !now.Before(l.periodEnd) {
		l.periodEnd = now.Add(linePeriod)
		l.written = 0
	}
	if l.written < linesPerPeriod {
		l.written++
		return true
	}

	if l.dropped == 0 {
		l.level = level
		time.AfterFunc(time.Until(l.periodEnd), func() { l.summarize(log, message) })
	}
	l.dropped++
	l.level = max(l.level, level)
	return false
}

func (l *LogRateLimiter) summarize(log *slog.Logger, message string) {
	l.mu.Lock()
	dropped := l.dropped
	level := l.level
	l.dropped = 0
	l.mu.Unlock()

	log.Log(context.Background(), level, message, "not_logged_before", dropped)
}
