package cluster

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// fleetLog collects the test's actions on a fleet and the log output of all its nodes, including Raft's. It is printed if the
// test fails. It is safe for concurrent use.
type fleetLog struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write appends the given line, which must end in a newline, with a timestamp.
func (l *fleetLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text.WriteString(time.Now().UTC().Format("04:05.0000 "))
	return l.text.Write(line)
}

func (l *fleetLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// hasLine reports whether a single line contains all the fields, each given as key=value.
func (l *fleetLog) hasLine(fields ...string) bool {
	for line := range strings.Lines(l.String()) {
		line = strings.TrimSuffix(line, "\n") + " "
		if !slices.ContainsFunc(fields, func(field string) bool { return !strings.Contains(line, " "+field+" ") }) {
			return true
		}
	}
	return false
}

// The method note logs an action of the test.
func (l *fleetLog) note(format string, args ...any) { fmt.Fprintf(l, format+"\n", args...) }

// The method "of" returns a logger for the named node.
func (l *fleetLog) of(name string) *slog.Logger {
	short := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: short})).With("on", name)
}
