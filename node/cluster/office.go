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

// leadership is a term in which this node leads and has applied an entry of its own. Only then does its state
// hold everything that was committed before, so that writes are checked against the newest state.
type leadership struct{ term uint64 }

// office decides whether this node may propose, and hands leadership over when the node should not lead.
type office struct {
	*core
	clocks   *clocks
	reports  *reports
	standing *standing

	leadership    atomic.Pointer[leadership] // set while this node leads and may propose
	hasLed        atomic.Bool                // leadership was set at least once since Open
	compareClocks chan struct{}              // makes lead compare the clocks again
	clockFault    atomic.Pointer[error]      // the clock error because of which this leader writes nothing

	// A leadership transfer may hang: Raft refused a write because of it, or did not end it in time.
	transferring atomic.Bool
	newTransfer  atomic.Bool // Raft has begun a transfer, so the one before does not hang

	// stepDownUnheard's failed hand-overs in a row, and whom it tried first. Only lead uses them.
	failedHandOvers, firstSuccessor int
}

// lead calls takeLeadership whenever Raft makes this node leader. It tries again while this node leads and
// may not propose, for example because it could not hand leadership over.
func (o *office) lead() {
	again := time.NewTicker(leadEvery)
	defer again.Stop()
	for {
		select {
		case <-o.raft.LeaderCh():
		case <-again.C:
		case <-o.compareClocks:
		case <-o.quit:
			return
		}
		if o.Err() == nil && o.raft.State() == raft.Leader && o.leading() == nil {
			o.takeLeadership()
		}
	}
}

// leadEvery is how often a leader that may not propose tries again to take leadership.
const leadEvery = 200 * time.Millisecond

// takeLeadership lets this node propose: it proposes an entry of this node's own and waits until that is
// applied. The entry is not a Raft barrier, because the state never sees a barrier. From this entry on, every
// entry of the term moves the applied index, so a reader can wait for any commit index.
func (o *office) takeLeadership() {
	term := o.raft.CurrentTerm()
	if !o.clocksAgree(term) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), o.cfg.ProposeTimeout)
	defer cancel()
	if _, err := o.appendTick(ctx); err != nil || o.raft.CurrentTerm() != term {
		return
	}
	if !o.beginAtNewestLevel(ctx) || !o.beginIncarnation(ctx) {
		return
	}
	o.leadership.Store(&leadership{term: term})
	o.hasLed.Store(true)
	o.standing.soleVoter.Store(begin.SoleVoter(o.members(), o.cfg.Name))
}

// beginAtNewestLevel raises the level of an empty registry to the newest one, so that it needs no upgrade. It
// waits until all members have said that they know this level. The founders have just met, so that takes
// a moment. If one of them is gone again, the registry begins at its present level, and an operator raises it
// later. The result says whether this node may go on to propose.
func (o *office) beginAtNewestLevel(ctx context.Context) bool {
	if o.data.State.NextPosition() > 0 || o.data.State.Policy() != nil || o.data.State.Level() >= state.MaxLevel {
		return true
	}
	var wait stopwatch
	for !o.foundersKnowNewestLevel() {
		if o.raft.State() != raft.Leader || o.Err() != nil {
			return false
		}
		if wait.lap(time.Now(), 2*o.cfg.HeartbeatTimeout) > o.cfg.ReportWait {
			return true
		}
		select {
		case <-time.After(tickEvery):
		case <-o.quit:
			return false
		}
	}
	p, err := o.data.State.LevelProposal(state.MaxLevel)
	if err == nil {
		_, err = o.appendOwn(ctx, p)
	}
	return err == nil
}

// foundersKnowNewestLevel goes by the members' recent reports, and asks a member if that is not enough. A
// founder that missed the first election sends no report: it waits for this leader to admit it.
func (o *office) foundersKnowNewestLevel() bool {
	ctx, cancel := context.WithTimeout(o.ctx, o.cfg.HeartbeatTimeout)
	defer cancel()
	heard := o.reports.all()
	for _, s := range o.members().Servers {
		name := string(s.ID)
		if h := heard[name]; name == o.cfg.Name || h.MaxLevel >= state.MaxLevel && time.Since(h.at) <= clockReportAge {
			continue
		}
		var hello begin.HelloReply
		if err := o.others.Call(ctx, name, calls.MethodHello, calls.None{}, &hello); err != nil || hello.MaxLevel < state.MaxLevel {
			return false
		}
	}
	return true
}

// beginIncarnation begins another incarnation of the journal if this node was restored or recovered, and none
// has begun since. It runs before this node may propose. Otherwise a new entry could have the number and the
// incarnation of a lost one. The result says whether this node may go on to propose. At level 1 the journal
// has no incarnations.
func (o *office) beginIncarnation(ctx context.Context) bool {
	if o.data.State.Level() < 2 {
		return true
	}
	position, index, parted, err := o.data.Divergence()
	if parted && err == nil {
		_, err = o.appendOwn(ctx, state.IncarnationProposal(position, index))
	}
	return err == nil
}

// clocksAgree waits for the clocks of a majority. It reports whether this node's clock agrees with them and
// is not doubted (DESIGN 6, rule 5). If the clock is wrong or doubted, or no majority reports, this node
// proposes nothing, and tries to hand leadership over.
func (o *office) clocksAgree(term uint64) bool {
	var wait stopwatch
	for o.raft.State() == raft.Leader && o.raft.CurrentTerm() == term {
		if err := o.clocks.doubted(true); err != nil {
			o.stepDownForClock(err)
			return false
		}
		ahead, known, wrong := o.clocks.compare()
		if wrong {
			err := o.clocks.wrongClock(ahead)
			o.cfg.OnChange(err.Error())
			o.stepDownForClock(err)
			return false
		}
		if known {
			o.clockFault.Store(nil)
			o.failedHandOvers = 0
			return true
		}
		if wait.lap(time.Now(), 2*o.cfg.HeartbeatTimeout) > o.cfg.ReportWait {
			o.stepDownUnheard()
			return false
		}
		select {
		case <-time.After(tickEvery / 5):
		case <-o.quit:
			return false
		}
	}
	return false
}

// leading returns the present leadership, or nil if this node must not propose. It may be over when the call
// returns: Raft then refuses what is proposed.
func (o *office) leading() *leadership {
	t := o.leadership.Load()
	if t == nil || o.Err() != nil || o.raft.State() != raft.Leader || o.raft.CurrentTerm() != t.term {
		return nil
	}
	return t
}

// appendTick appends an entry that only does what is due, and returns its index when it is applied. It works
// before this node may propose, since what is due does not depend on the node that finds it.
func (o *office) appendTick(ctx context.Context) (index uint64, err error) {
	return o.appendOwn(ctx, state.TickProposal())
}

// appendOwn appends an entry with a command of this node's own, and returns its index when it is applied. It
// works before this node may propose, too. If the state refuses the command, the error is the refusal.
func (o *office) appendOwn(ctx context.Context, p state.Proposal) (index uint64, err error) {
	now, err := o.registryTime()
	if err != nil {
		return 0, err
	}
	b := state.Batch{Time: now, Commands: []state.Command{p.Command()}}
	_, _ = rand.Read(b.Seed[:])
	data, err := b.Encode()
	if err != nil {
		return 0, fmt.Errorf("encode an entry of this node's own: %w", err)
	}
	f := o.raft.Apply(data, o.cfg.ProposeTimeout)
	if err := o.await(ctx, f); err != nil {
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			o.transferring.Store(true)
		}
		return 0, o.explain(proposalError(err))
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
func (o *office) registryTime() (registry.Millis, error) {
	now := o.clocks.instant()
	doubt := o.clocks.doubted(true) // checked after now was read: a jump in between does not reach the entry
	if doubt == nil && !o.clocks.jumped(now) {
		return registry.MillisOf(now.wall), nil
	}
	o.stopProposing()
	return 0, o.explain(calls.ErrNoLeader)
}

// watchLeaderClock stops a leader from proposing when its clock is wrong or doubted. It also tells the
// operator when registry time is ahead of the clock. It never waits for other nodes, which would delay the
// next look.
func (o *office) watchLeaderClock() {
	ahead := false
	o.repeat(clockEvery, func() {
		ahead = o.clocks.reportTimeAhead(ahead)
		leads := o.raft.State() == raft.Leader
		if !leads {
			o.clockFault.Store(nil) // the next leadership begins with a comparison of its own
		}
		doubt := o.clocks.doubted(leads)
		if o.leading() == nil {
			return
		}
		if _, _, wrong := o.clocks.compare(); wrong || doubt != nil || o.clocks.jumped(o.clocks.instant()) {
			o.stopProposing()
		}
	})
}

// clockEvery is how often a leader compares its clock with the others.
const clockEvery = 100 * time.Millisecond

// stopProposing ends the leadership that allows this node to propose: nothing is proposed before lead has
// compared the clocks again.
func (o *office) stopProposing() {
	o.leadership.Store(nil)
	o.compareClocksNow()
}

// compareClocksNow makes lead compare the clocks at once, if this node leads and may not propose.
func (o *office) compareClocksNow() {
	select {
	case o.compareClocks <- struct{}{}:
	default: // a comparison is already due
	}
}

// explain returns the cause of err if this node knows of one, and else err. Raft's own errors do not name the
// cause.
func (o *office) explain(err error) error {
	disk := o.data.State.DiskError()
	switch {
	case o.Err() != nil:
		return errStopped
	case disk != nil:
		return stateWriteError(disk)
	case o.data.Log.Full():
		return errDisk
	case errors.Is(err, calls.ErrNoLeader) && o.raft.State() == raft.Leader: // else clockFault is outdated
		if why := o.clockFault.Load(); why != nil {
			return *why
		}
		if begin.SoleVoter(o.members(), o.cfg.Name) { // no other node can lead
			if doubt := o.clocks.doubted(true); doubt != nil {
				return doubt
			}
		}
	}
	return err
}
