package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/registry/wire"
)

// candidate is a voter that may become the next leader, as a survey found it.
type candidate struct {
	name     string
	silence  error // why it gave no answer
	caughtUp bool
	ahead    time.Duration // how far its clock is ahead of this node's

	sick     sicknesses
	healed   bool // all of sick has ended
	handicap rank // for an earlier release, and for what it suspects
}

func (c candidate) rank() rank { return c.sick.rank() | c.handicap }

// survey is what the other voters say of themselves now.
type survey struct {
	answered []candidate // the fittest first
	silent   []candidate
	majority bool // has answered, with this node
	voters   int  // with this node
}

// survey asks the other voters for their reports. The last ones that they sent would not do: a node may have died
// since, and a leader that cannot be called has none. A voter has caught up if it holds the entry at index. The
// survey ends early when a majority has answered, and suits accepts a fit voter that has caught up.
func (l *leadership) survey(ctx context.Context, index uint64, suits func(candidate) error) (s survey) {
	ctx, cancel := context.WithTimeout(ctx, 4*l.cfg.HeartbeatTimeout)
	defer cancel()
	voters := begin.VotersAmong(l.members())
	s.voters = len(voters)
	needed := s.voters / 2
	others := slices.DeleteFunc(voters, func(name string) bool { return name == l.cfg.Name })
	answers := make(chan candidate, len(others))
	for _, name := range others {
		go func() { answers <- l.ask(ctx, name, index) }()
	}
	found := false
	for range others {
		c := <-answers
		if c.silence != nil {
			s.silent = append(s.silent, c)
			continue
		}
		s.answered = append(s.answered, c)
		s.majority = len(s.answered) >= needed
		found = found || c.rank() <= rankUnknown && c.caughtUp && c.ahead.Abs() <= MaxClockOffset && suits(c) == nil
		if found && s.majority {
			defer time.AfterFunc(l.cfg.HeartbeatTimeout/10, cancel).Stop() // a fitter one may be about to answer
		}
	}
	markWrongClocks(s.answered)
	slices.SortStableFunc(s.answered, func(a, b candidate) int { return cmp.Compare(a.rank(), b.rank()) })
	return s
}

// fitMajority reports whether the voters without a known sickness can elect a leader among themselves.
func (s survey) fitMajority() bool {
	return len(s.answered) > s.voters/2 && s.answered[s.voters/2].rank() <= rankUnknown
}

func (l *leadership) ask(ctx context.Context, name string, index uint64) candidate {
	reply, err := l.fitness.contacts.ping(ctx, name, pingRequest{WantReport: true})
	if err != nil {
		return candidate{name: name, silence: err}
	}
	now := l.clocks.instant()
	term := l.raft.CurrentTerm()
	c := candidate{name: name, caughtUp: l.replication.flows(name, term)}
	r := reply.Report
	if r != nil {
		c.ahead = r.Clock.Time().Sub(now.wall)
	} else {
		c.handicap = rankUnknown
		h := l.reports.all()[name]
		if time.Since(h.at) > clockReportAge {
			return c
		}
		r = &h.followRequest
		c.ahead = h.ahead - (now.skew() - h.skew)
	}
	c.caughtUp = c.caughtUp && r.LastTerm == term && r.Last >= index
	c.sick = slices.Clone(r.Sicknesses)
	c.healed = r.Healed
	for _, a := range r.Suspected {
		c.handicap |= rankOf(a, wire.Impaired)
	}
	if r.Doubt != "" {
		c.addWrongClock(r.Doubt)
	}
	return c
}

// markWrongClocks finds the clocks that are far from the median. A voter knows that of itself only under a leader
// whose clock is right.
func markWrongClocks(all []candidate) {
	offsets := []time.Duration{0}
	for _, c := range all {
		offsets = append(offsets, c.ahead)
	}
	middle := median(offsets)
	for i, c := range all {
		if off := (c.ahead - middle).Abs(); off > MaxClockOffset {
			all[i].addWrongClock(fmt.Sprintf("its clock is %s off the majority's", off.Round(time.Second)))
		}
	}
}

func (c *candidate) addWrongClock(reason string) {
	if !c.sick.has(wire.AbilityClock) {
		c.sick = append(c.sick, sickness(wire.AbilityClock, wire.Unable, reason))
		c.healed = false
	}
}
