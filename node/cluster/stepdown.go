package cluster

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/registry/wire"
)

const (
	// fitterFor is how long another voter must have been fitter. In that time its probes find a sickness that all share.
	fitterFor = 2*probeEvery + probeEvery/4

	// handOverPause follows a failed handover of an impaired leader, since each try stops writes for a moment.
	handOverPause = 5 * time.Second
)

var errNotFitter = errors.New("leadership was not transferred: the other node is not healthier than this one")

// stepDown makes a sick leader give way to a fitter voter. Only run's goroutine uses it, except for count.
type stepDown struct {
	*core
	leadership *leadership
	count      atomic.Uint64 // Status.FitnessHandovers

	due      time.Time // when to give way; zero while no voter is fitter
	next     time.Time // no survey before this time
	gambled  bool      // during this sickness, the node has fallen silent without knowing of a fitter voter
	awaited  uint64    // the commit index that must be reached before the node again falls silent for want of a successor
	lastTerm uint64    // the last one that count has counted
}

func (d *stepDown) run() { d.repeat(leadEvery, d.look) }

func (d *stepDown) look() {
	l := d.leadership
	term := d.raft.CurrentTerm()
	d.gambled = d.gambled && l.fitness.contacts.fault.get() != nil
	var sick sicknesses
	if d.raft.State() == raft.Leader && d.Err() == nil && l.replication.silent.Load() != term {
		sick = l.fitness.judge().present
	}
	if len(sick) == 0 {
		d.due = time.Time{}
		d.next = time.Time{}
		return
	}
	if time.Now().Before(d.next) {
		return
	}
	fitter := func(c candidate) error {
		if c.rank() >= sick.rank() {
			return errNotFitter
		}
		return nil
	}
	s := l.survey(d.ctx, d.raft.CommitIndex(), fitter)
	known := slices.ContainsFunc(s.answered, func(c candidate) bool { return fitter(c) == nil })
	cutOff := !s.majority && sick.has(wire.AbilityNetwork) && !d.gambled
	if d.due.IsZero() {
		d.due = time.Now().Add(fitterFor)
	}
	switch {
	case !known && !cutOff:
		d.due, d.next = time.Time{}, time.Now().Add(lookEvery)
	case time.Now().Before(d.due) && !sick.has(wire.AbilityClock): // the survey itself has measured the clocks
	case known:
		d.handOver(term, sick, fitter, s.fitMajority())
	default:
		d.gambled = true
		d.fallSilent(term, sick)
	}
	if d.raft.State() == raft.Leader { // writers need not wait for another leader
		l.clockFault.set(l.clocks.fault())
	}
}

func (d *stepDown) handOver(term uint64, sick sicknesses, fitter func(candidate) error, fitMajority bool) {
	to, err := d.leadership.successor(d.ctx, fitter)
	if err != nil { // the sickness itself may keep the others from catching up
		commit := d.raft.CommitIndex()
		if fitMajority && sick.grade() == wire.Unable && d.raft.State() == raft.Leader && commit >= d.awaited {
			d.awaited = commit + 1
			d.fallSilent(term, sick)
		}
		return
	}
	d.tell(term, fmt.Sprintf("node %s hands leadership over to the fitter node %s: %s", d.cfg.Name, to, sick))
	switch err := d.leadership.transferTo(to); {
	case err == nil || d.raft.State() != raft.Leader:
	case sick.grade() == wire.Unable:
		d.fallSilent(term, sick)
	default:
		d.cfg.OnChange(err.Error())
		d.next = time.Now().Add(handOverPause)
	}
}

// fallSilent stops this leader's heartbeats for the rest of the term. It needs nothing of Raft's main loop.
func (d *stepDown) fallSilent(term uint64, sick sicknesses) {
	d.leadership.replication.silent.Store(term)
	d.tell(term, fmt.Sprintf("node %s falls silent, so that the others elect a leader: %s", d.cfg.Name, sick))
}

func (d *stepDown) tell(term uint64, what string) {
	if term != d.lastTerm {
		d.lastTerm = term
		d.count.Add(1)
	}
	d.cfg.OnChange(what)
}
