//go:build e2e && linux

package chaos

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"
)

// The type watched counts how often the leader changes.
type watched struct {
	mu      sync.Mutex
	term    uint64
	changes int // a lower bound, because a leader may come and go between two polls
}

// The method watch polls for a new leader twice a second, and prints the run's progress every ten seconds.
func (t *trial) watch(ctx context.Context) {
	look := time.Tick(500 * time.Millisecond)
	tell := time.Tick(10 * time.Second)

	for {
		select {
		case <-ctx.Done():
			return
		case <-look:
			leader, term := t.fleet.LeaderAndTerm(ctx)
			t.watched.mu.Lock()
			if leader != nil && term > t.watched.term {
				if t.watched.term > 0 {
					t.watched.changes++
				}
				t.watched.term = term
			}
			t.watched.mu.Unlock()
		case <-tell:
			fmt.Fprintln(t.out, t.progress())
		}
	}
}

func (t *trial) progress() string {
	counts := t.load.Stats()
	violations, subjects, _ := t.checker.found()
	faults := 0
	for _, n := range t.nemesis.InjectedFaultCounts() {
		faults += n
	}
	return fmt.Sprintf("%8v  %d writes acknowledged, %d passports judged, %d faults, %d leaders, %d violations",
		time.Since(t.began).Round(time.Second), counts.Acknowledged, subjects, faults, t.watched.seen()+1, len(violations))
}

func (w *watched) seen() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes
}

// crash returns the first line of a node's server log that shows a defect, such as a panic. It returns "" if there is no such
// line. A node may exit with an error, but must not panic.
func crash(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer f.Close()

	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		for _, sign := range []string{"panic: ", "fatal error: ", "WARNING: DATA RACE", "[signal SIG"} {
			if strings.HasPrefix(lines.Text(), sign) {
				return lines.Text()
			}
		}
	}
	return ""
}
