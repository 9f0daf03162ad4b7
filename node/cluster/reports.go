package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// reports holds the last report that each other node sent to this node as its leader. Safe for concurrent
// use.
type reports struct {
	*core

	mu    sync.Mutex
	of    map[string]heardReport
	since map[string]time.Time // when forget was called for a node
}

type heardReport struct {
	followRequest
	at    time.Time
	ahead time.Duration // how far its clock was ahead of ours
	skew  time.Duration // skew of our clock then
}

func (r *reports) note(name string, h heardReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.of == nil {
		r.of = make(map[string]heardReport)
	}
	r.of[name] = h
}

// forget drops the report of a node, which counts as new from now on.
func (r *reports) forget(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.of, name)
	if r.since == nil {
		r.since = make(map[string]time.Time)
	}
	r.since[name] = time.Now()
}

// known returns the time from when the node was last forgotten to its last report. It is 0 if there is no
// report, and very long if the node was never forgotten.
func (r *reports) known(name string) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	h, ok := r.of[name]
	if !ok {
		return 0
	}
	return h.at.Sub(r.since[name])
}

func (r *reports) all() map[string]heardReport {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make(map[string]heardReport, len(r.of))
	for name, h := range r.of {
		all[name] = h
	}
	return all
}

// clocksHeard returns the voters' clock reports that count now, this node's own included, and the number of
// voters. A report counts if it is recent and this node's clock was not set since. An older one compares the
// other clock with what this node's clock showed before.
func (r *reports) clocksHeard(now instant) (reports map[string]heardReport, voters int) {
	all := r.all()
	reports = map[string]heardReport{}
	for _, s := range r.members().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == raft.ServerID(r.cfg.Name) {
			reports[r.cfg.Name] = heardReport{}
		} else if h, ok := all[string(s.ID)]; ok && time.Since(h.at) <= clockReportAge && (now.skew()-h.skew).Abs() <= clockMoved {
			reports[string(s.ID)] = h
		}
	}
	return reports, voters
}

// clockReportAge is the greatest age at which a node's report of its clock still counts.
const clockReportAge = 3 * time.Second

// clockMoved is how far this node's clock may be set before earlier reports of other nodes stop counting. A
// report says how far the other clock was ahead of this one. That is wrong once this clock has been set.
const clockMoved = MaxClockOffset / 10

// clockOffset is how far this node's clock is ahead of the median of the voters' clocks, its own included.
// known is false if no majority has reported lately.
func (r *reports) clockOffset(now instant) (ahead time.Duration, known bool) {
	reports, voters := r.clocksHeard(now)
	offsets := make([]time.Duration, 0, voters)
	for _, h := range reports {
		offsets = append(offsets, h.ahead)
	}
	if len(offsets) == 0 || len(offsets) < voters/2+1 {
		return 0, false
	}
	return -median(offsets), true
}

// median sorts offsets, of which there is at least one.
func median(offsets []time.Duration) time.Duration {
	slices.Sort(offsets)
	return (offsets[(len(offsets)-1)/2] + offsets[len(offsets)/2]) / 2
}

// checkLevelKnown refuses a level that some member's release does not know, or may not know. That node would
// stop at the first command of this level (DESIGN 8). It also refuses to begin with seals while a member
// still has many journal entries to put into the journal's log: that node would stand still until it has
// caught up.
func (r *reports) checkLevelKnown(level uint32) error {
	heard := r.all()
	if err := checkLogged(level, r.cfg.Name, r.data.State.Unlogged()); err != nil {
		return err
	}
	for _, s := range r.members().Servers {
		if s.ID == raft.ServerID(r.cfg.Name) {
			continue
		}
		switch h, ok := heard[string(s.ID)]; {
		case !ok || time.Since(h.at) > clockReportAge:
			return registry.Errorf(registry.Conflict, "cannot upgrade to level %d: node %s has not been heard from lately, "+
				"so it is not known what its release supports: bring it back, or remove it", level, s.ID)
		case h.MaxLevel < level:
			return registry.Errorf(registry.Conflict, "cannot upgrade to level %d: node %s runs version %s, "+
				"which supports levels up to %d: upgrade it first", level, s.ID, h.Version, h.MaxLevel)
		}
		if err := checkLogged(level, string(s.ID), heard[string(s.ID)].Unlogged); err != nil {
			return err
		}
	}
	return nil
}

// maxUnlogged is how many journal entries a node may still have to put into the journal's log when the level
// is raised. They take a fraction of a second.
const maxUnlogged = 8192

func checkLogged(level uint32, node string, entries uint64) error {
	if level < state.LogLevel || entries <= maxUnlogged {
		return nil
	}
	return calls.Unavailable("node %s is still putting the journal into its log, with %d entries to go: the level can be raised when it has caught up, so try again later", node, entries)
}
