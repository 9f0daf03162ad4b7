package load

import (
	"maps"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/registry/wire"
)

// Stats is a snapshot of the clients' statistics. Its maps belong to the caller.
type Stats struct {
	// Calls is the number of calls by kind (see CallKinds), and then by outcome.
	Calls map[string]map[string]int
	// Acknowledged is the number of writes that a node acknowledged.
	Acknowledged int
	NotSent      int // calls that reached no node
	// LongestGap is the longest time without an acknowledged write, and GapAt is when it ended.
	LongestGap, GapAt time.Duration
}

// The type counts collects the numbers that Workload.Stats reports. It is safe for concurrent use.
type counts struct {
	mu sync.Mutex
	Stats
	last time.Duration // time of the last acknowledgement
}

func (c *counts) add(n *int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	*n++
}

func (c *counts) event(e *history.RequestEvent) {
	what := string(e.Level)
	if e.Action == history.Submit {
		what = "write"
	} else if e.MinIndex > 0 {
		what += " min_index"
	}
	how := e.Outcome.String()
	if e.Outcome == history.Refused {
		how = string(e.Refusal)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Calls == nil {
		c.Calls = map[string]map[string]int{}
	}
	if c.Calls[what] == nil {
		c.Calls[what] = map[string]int{}
	}
	c.Calls[what][how]++

	if e.Action == history.Submit && e.Outcome == history.OK {
		c.Acknowledged++
		if gap := e.Return - c.last; c.Acknowledged > 1 && gap > c.LongestGap {
			c.LongestGap = gap
			c.GapAt = e.Return
		}
		c.last = max(c.last, e.Return)
	}
}

func (c *counts) snapshot() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.Stats
	s.Calls = map[string]map[string]int{}
	for what, how := range c.Calls {
		s.Calls[what] = maps.Clone(how)
	}
	return s
}

// CallKinds returns the keys of Stats.Calls, in the order in which the summary prints them.
func CallKinds() []string {
	b := string(wire.Bounded)
	s := string(wire.Stale)
	return []string{"write", string(wire.Linearizable), b, b + " min_index", s, s + " min_index"}
}
