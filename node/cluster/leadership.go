package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// leaderTerm is a term in which this node leads and has applied an entry of its own. Only then does its state
// hold everything that was committed before, so that writes are checked against the newest state.
type leaderTerm struct{ term uint64 }

// leadership decides whether this node may propose, and hands leadership over when the node should not lead.
type leadership struct {
	*core
	clocks      *clocks
	reports     *reports
	standing    *standing
	fitness     *fitness
	replication *replication

	current       atomic.Pointer[leaderTerm] // set while this node leads and may propose
	hasLed        atomic.Bool                // current was set at least once since Open
	compareClocks chan struct{}              // makes lead compare the clocks again
	clockFault    lastError                  // the clock error because of which this leader writes nothing

	// A leadership transfer may hang: Raft refused a write because of it, or did not end it in time.
	transferring atomic.Bool
	newTransfer  atomic.Bool // Raft has begun a transfer, so the one before does not hang
}

// lead calls takeLeadership whenever Raft makes this node leader. It tries again while this node leads and
// may not propose, for example because it could not hand leadership over.
func (l *leadership) lead() {
	again := time.NewTicker(leadEvery)
	defer again.Stop()
	for {
		select {
		case <-l.raft.LeaderCh():
		case <-again.C:
		case <-l.compareClocks:
		case <-l.quit:
			return
		}
		if l.Err() == nil && l.raft.State() == raft.Leader && l.leading() == nil {
			l.takeLeadership()
		}
	}
}

// leadEvery is how often a leader that may not propose tries again to take leadership.
const leadEvery = 200 * time.Millisecond

// takeLeadership lets this node propose: it proposes an entry of this node's own and waits until that is
// applied. The entry is not a Raft barrier, because the state never sees a barrier. From this entry on, every
// entry of the term moves the applied index, so a reader can wait for any commit index.
func (l *leadership) takeLeadership() {
	term := l.raft.CurrentTerm()
	if !l.clocksAgree(term) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), l.cfg.ProposeTimeout)
	defer cancel()
	if _, err := l.appendTick(ctx); err != nil || l.raft.CurrentTerm() != term {
		return
	}
	if !l.beginAtNewestLevel(ctx) || !l.beginIncarnation(ctx) {
		return
	}
	l.current.Store(&leaderTerm{term: term})
	l.hasLed.Store(true)
	l.standing.soleVoter.Store(begin.SoleVoter(l.members(), l.cfg.Name))
}

// beginAtNewestLevel raises the level of an empty registry to the newest one, so that it needs no upgrade. It
// waits until all members have said that they know this level. The founders have just met, so that takes
// a moment. If one of them is gone again, the registry begins at its present level, and an operator raises it
// later. The result says whether this node may go on to propose.
func (l *leadership) beginAtNewestLevel(ctx context.Context) bool {
	if l.data.State.NextPosition() > 0 || l.data.State.Policy() != nil || l.data.State.Level() >= state.MaxLevel {
		return true
	}
	var wait stopwatch
	for !l.foundersKnowNewestLevel() {
		if l.raft.State() != raft.Leader || l.Err() != nil {
			return false
		}
		if wait.lap(time.Now(), 2*l.cfg.HeartbeatTimeout) > l.cfg.ReportWait {
			return true
		}
		select {
		case <-time.After(tickEvery):
		case <-l.quit:
			return false
		}
	}
	p, err := l.data.State.LevelProposal(state.MaxLevel)
	if err == nil {
		_, err = l.appendOwn(ctx, p)
	}
	return err == nil
}

// foundersKnowNewestLevel goes by the members' recent reports, and asks a member if that is not enough. A
// founder that missed the first election sends no report: it waits for this leader to admit it.
func (l *leadership) foundersKnowNewestLevel() bool {
	ctx, cancel := context.WithTimeout(l.ctx, l.cfg.HeartbeatTimeout)
	defer cancel()
	heard := l.reports.all()
	for _, s := range l.members().Servers {
		name := string(s.ID)
		if h := heard[name]; name == l.cfg.Name || h.MaxLevel >= state.MaxLevel && time.Since(h.at) <= clockReportAge {
			continue
		}
		var hello begin.HelloReply
		if err := l.others.Call(ctx, name, calls.MethodHello, calls.None{}, &hello); err != nil || hello.MaxLevel < state.MaxLevel {
			return false
		}
	}
	return true
}

// beginIncarnation begins another incarnation of the journal if this node was restored or recovered, and none
// has begun since. It runs before this node may propose. Otherwise a new entry could have the number and the
// incarnation of a lost one. The result says whether this node may go on to propose. At level 1 the journal
// has no incarnations.
func (l *leadership) beginIncarnation(ctx context.Context) bool {
	if l.data.State.Level() < 2 {
		return true
	}
	position, index, parted, err := l.data.Divergence()
	if parted && err == nil {
		_, err = l.appendOwn(ctx, state.IncarnationProposal(position, index))
	}
	return err == nil
}

// clocksAgree waits for the clocks of a majority. It reports whether this node's clock agrees with them and
// is not doubted (DESIGN 6, rule 5). If the clock is wrong or doubted, or no majority reports, this node
// proposes nothing, and stepDown looks for a fitter voter.
func (l *leadership) clocksAgree(term uint64) bool {
	for l.raft.State() == raft.Leader && l.raft.CurrentTerm() == term {
		if l.clocks.doubted(true) != nil {
			return false
		}
		if known, wrong := l.clocks.compare(); wrong {
			return false
		} else if known {
			l.clockFault.set(nil)
			return true
		}
		select {
		case <-time.After(tickEvery / 5):
		case <-l.quit:
			return false
		}
	}
	return false
}

// leading returns the present leadership, or nil if this node must not propose. It may be over when the call
// returns: Raft then refuses what is proposed.
func (l *leadership) leading() *leaderTerm {
	t := l.current.Load()
	if t == nil || l.Err() != nil || l.raft.State() != raft.Leader || l.raft.CurrentTerm() != t.term {
		return nil
	}
	return t
}

// appendTick appends an entry that only does what is due, and returns its index when it is applied. It works
// before this node may propose, since what is due does not depend on the node that finds it.
func (l *leadership) appendTick(ctx context.Context) (index uint64, err error) {
	return l.appendOwn(ctx, state.TickProposal())
}

// appendOwn appends an entry with a command of this node's own, and returns its index when it is applied. It
// works before this node may propose, too. If the state refuses the command, the error is the refusal.
func (l *leadership) appendOwn(ctx context.Context, p state.Proposal) (index uint64, err error) {
	now, err := l.registryTime()
	if err != nil {
		return 0, err
	}
	b := state.Batch{Time: now, Commands: []state.Command{p.Command()}}
	_, _ = rand.Read(b.Seed[:])
	data, err := b.Encode()
	if err != nil {
		return 0, fmt.Errorf("cannot encode this node's own Raft entry: %w", err)
	}
	f := l.raft.Apply(data, l.cfg.ProposeTimeout)
	if err := l.await(ctx, f); err != nil {
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			l.transferring.Store(true)
		}
		return 0, l.explain(proposalError(err))
	}
	results, ok := f.Response().([]state.Result)
	if !ok || len(results) != 1 {
		return 0, errStopped
	}
	return f.Index(), results[0].Err
}

// registryTime is this node's time, for a command or to check one. It judges the clock at every call, not
// only from time to time: if the clock has jumped, the time in an entry cannot be undone, and neither can a
// refusal.
//
// An error says that nothing was written and that a retry is safe. The clocks are compared again meanwhile.
func (l *leadership) registryTime() (registry.Millis, error) {
	now := l.clocks.instant()
	doubt := l.clocks.doubted(true) // checked after now was read: a jump in between does not reach the entry
	if doubt == nil && !l.clocks.jumped(now) {
		return registry.MillisOf(now.wall), nil
	}
	l.stopProposing()
	return 0, l.explain(calls.ErrNoLeader)
}

// watchLeaderClock stops a leader from proposing when its clock is wrong or doubted. It also tells the
// operator when registry time is ahead of the clock. It never waits for other nodes, which would delay the
// next look.
func (l *leadership) watchLeaderClock() {
	ahead := false
	l.repeat(clockEvery, func() {
		ahead = l.clocks.reportTimeAhead(ahead)
		leads := l.raft.State() == raft.Leader
		if !leads {
			l.clockFault.set(nil) // the next leadership begins with a comparison of its own
		}
		doubt := l.clocks.doubted(leads)
		if l.leading() == nil {
			return
		}
		if _, wrong := l.clocks.compare(); wrong || doubt != nil || l.clocks.jumped(l.clocks.instant()) {
			l.stopProposing()
		}
	})
}

// clockEvery is how often a leader compares its clock with the others.
const clockEvery = 100 * time.Millisecond

// stopProposing ends the leadership that allows this node to propose: nothing is proposed before lead has
// compared the clocks again.
func (l *leadership) stopProposing() {
	l.current.Store(nil)
	l.compareClocksNow()
}

// compareClocksNow makes lead compare the clocks at once, if this node leads and may not propose.
func (l *leadership) compareClocksNow() {
	select {
	case l.compareClocks <- struct{}{}:
	default: // a comparison is already due
	}
}

// explain returns the cause of err if this node knows of one, and else err. Raft's own errors do not name the
// cause.
func (l *leadership) explain(err error) error {
	disk := l.data.State.DiskError()
	switch {
	case l.Err() != nil:
		return errStopped
	case disk != nil:
		return stateWriteError(disk)
	case l.data.Log.Full():
		return errDisk
	case errors.Is(err, calls.ErrNoLeader) && l.raft.State() == raft.Leader: // else clockFault is outdated
		if why := l.clockFault.get(); why != nil {
			return why
		}
		if begin.SoleVoter(l.members(), l.cfg.Name) { // no other node can lead
			if doubt := l.clocks.doubted(true); doubt != nil {
				return doubt
			}
		}
	}
	return err
}
