package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// followRequest is a node's report to its leader.
type followRequest struct {
	Term     uint64          `cbor:"1,keyasint"`
	Applied  uint64          `cbor:"2,keyasint"`
	Durable  uint64          `cbor:"3,keyasint"`
	Last     uint64          `cbor:"4,keyasint"` // index of the last entry, in the log or in the state
	LastTerm uint64          `cbor:"5,keyasint"` // term of that entry
	Clock    registry.Millis `cbor:"6,keyasint"`
	MaxLevel uint32          `cbor:"7,keyasint"`
	Version  string          `cbor:"8,keyasint"`
	Replica  bool            `cbor:"9,keyasint"`
	Reach    begin.Reach     `cbor:"10,keyasint"`
	Process  uint64          `cbor:"11,keyasint"`           // begin.Others.Process
	Doubt    string          `cbor:"12,keyasint,omitempty"` // why its clock may be wrong
	Unlogged uint64          `cbor:"13,keyasint,omitempty"` // state.Store.Unlogged

	Fitness    wire.Fitness    `cbor:"14,keyasint,omitempty"` // empty: an earlier release
	Sicknesses []wire.Sickness `cbor:"15,keyasint,omitempty"`
	Healed     bool            `cbor:"16,keyasint,omitempty"` // it has sicknesses, and all have just ended
	Suspected  []wire.Ability  `cbor:"17,keyasint,omitempty"` // fitness.suspected

	Settings []string `cbor:"20,keyasint"` // see core.leaderSettings; nil: an earlier release
}

type followReply struct {
	Term   uint64 `cbor:"1,keyasint"`
	Commit uint64 `cbor:"2,keyasint"` // everything that was acknowledged is at or before this index

	// Reached says how far the data of each member reached at least. All members remember it.
	Reached map[string]begin.Reach `cbor:"3,keyasint,omitempty"`

	Clock registry.Millis `cbor:"4,keyasint"` // the leader's clock; 0: an earlier release sends none
}

// reportToLeader reports to the leader and learns how far the leader has committed.
func (f *follower) reportToLeader(ctx context.Context, leader string) {
	ctx, cancel := context.WithTimeout(ctx, f.cfg.HeartbeatTimeout)
	defer cancel()
	before := f.clocks.instant()
	var answer followReply
	err := f.others.Call(ctx, leader, calls.MethodFollow, f.ownReport(), &answer)
	if _, unreached := errors.AsType[*calls.Unreached](err); !unreached { // no reply is no evidence
		f.standing.noteRemovedByOthers(errors.Is(err, calls.ErrCallerNotMember)) // removed nodes get this
	}
	f.twins.endIfTwin(err)
	if err != nil {
		return
	}
	f.data.Reaches.Note(answer.Reached)
	if answer.Term >= f.raft.CurrentTerm() {
		// The leader may have been deposed and not know it yet: hence maxStaleLeadership.
		f.fresh.noteCommit(before.back(f.maxStaleLeadership()), answer.Commit, f.machine.Applied())
		f.clocks.compareWithLeader(before, answer.Clock)
	}
}

func (f *follower) ownReport() followRequest {
	durable, _ := f.data.State.DurableIndex()
	last, lastTerm := f.data.LogEnd()
	applied := f.machine.Applied() // first: mayVote relies on a judgement of at least this state
	j := f.leadership.fitness.judge()
	return followRequest{
		Term: f.raft.CurrentTerm(), Applied: applied, Durable: durable, Last: last, LastTerm: lastTerm,
		Clock: f.clocks.now(), MaxLevel: state.MaxLevel, Version: f.cfg.Version, Replica: f.cfg.Replica, Reach: f.data.OwnReach(), Process: f.others.Process, Doubt: f.clocks.doubt(),
		Fitness: j.all().grade(), Sicknesses: j.all(), Healed: len(j.present) == 0 && len(j.healing) > 0, Suspected: f.leadership.fitness.suspected(),
		Unlogged: f.data.State.Unlogged(), Settings: f.leaderSettings(),
	}
}

// onPing answers another voter's ping.
func (f *follower) onPing(from string, q pingRequest) pingReply {
	f.leadership.fitness.contacts.pinged(from, q)
	r := pingReply{Witnesses: f.leadership.fitness.witnesses.reached.Load()}
	if q.WantReport {
		r.Report = new(f.ownReport())
	}
	return r
}

// onFollow takes a follower's report. A node that does not lead refuses it. A new leader that may not propose
// yet keeps the report, since it needs the clocks of a majority first, but says nothing of how far it has
// committed.
func (f *follower) onFollow(from string, r followRequest) (followReply, error) {
	if f.raft.State() != raft.Leader {
		return followReply{}, calls.ErrNoLeader
	}
	if f.twins.isTwin(from, r.Process) {
		return followReply{}, calls.ErrTwin
	}
	f.leadership.fitness.contacts.heard(from)
	now := f.clocks.instant()
	f.reports.note(from, heardReport{followRequest: r, at: time.Now(), ahead: time.Duration(r.Clock-registry.MillisOf(now.wall)) * time.Millisecond, skew: now.skew()})
	t := f.leadership.leading()
	if t == nil {
		return followReply{}, calls.ErrNoLeader
	}
	clock, err := f.leadership.registryTime() // an error if this clock is doubted
	if err != nil {
		return followReply{}, err
	}
	reply := followReply{Term: t.term, Commit: f.raft.CommitIndex(), Reached: f.memberReaches(), Clock: clock}
	if age, known := f.Staleness(); !known || age > f.maxStaleLeadership() {
		return followReply{}, calls.ErrNoLeader // another node may have acknowledged more since then
	}
	return reply, nil
}

// memberReaches returns how far the data of all members are known to reach. The leader sends this to the
// members.
func (f *follower) memberReaches() map[string]begin.Reach {
	now := map[string]begin.Reach{f.cfg.Name: f.data.OwnReach()}
	for name, h := range f.reports.all() {
		now[name] = h.Reach
	}
	f.data.Reaches.Note(now)
	return f.data.Reaches.All(f.members())
}

// saveReaches saves every second how far the members' data reached, and once more when the node closes.
func (f *follower) saveReaches() {
	f.repeat(reachEvery, f.data.Reaches.Save)
	f.data.Reaches.Save()
}

// reachEvery is how often saveReaches saves.
const reachEvery = time.Second
