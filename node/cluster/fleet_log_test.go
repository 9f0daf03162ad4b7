package cluster

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// fleetLog is the history of a fleet: what the test did to it, and what its nodes and their Rafts logged. A test
// that fails prints it. Safe for concurrent use.
type fleetLog struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write adds a line, which ends in a newline.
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

// hasLine reports whether one line has all these fields, each as key=value.
func (l *fleetLog) hasLine(fields ...string) bool {
	for line := range strings.Lines(l.String()) {
		line = strings.TrimSuffix(line, "\n") + " "
		if !slices.ContainsFunc(fields, func(field string) bool { return !strings.Contains(line, " "+field+" ") }) {
			return true
		}
	}
	return false
}

// note adds a line about what the test does.
func (l *fleetLog) note(format string, args ...any) { fmt.Fprintf(l, format+"\n", args...) }

// of returns the logger of a node.
func (l *fleetLog) of(name string) *slog.Logger {
	short := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: short})).With("on", name)
}
