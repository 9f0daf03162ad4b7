package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry/wire"
)

// Member is a node of the cluster, as the Raft configuration has it.
type Member struct {
	Name    string
	Address string
	Voter   bool
}

// Status describes one node to its operator. Its parts are read one after another, not at one moment.
type Status struct {
	Name    string
	Role    string // leader, candidate or follower
	Leader  string // name; empty if no leader is known
	Term    uint64
	Members []Member

	Commit  uint64 // commit index
	Applied uint64 // index up to which the state shows all entries
	Durable uint64 // index up to which the state survives a crash without the log

	LogFirst, LogLast uint64
	LogBytes          int64 // of the entries; estimated for entries from before the start
	LogStalled        time.Duration
	LogFull           bool // the last write found the disk full
	Scrubbed          uint64
	Free              uint64 // free bytes of the file system, at most a second old

	Batches, Commands uint64 // proposed since the start
	UnderWay          int    // batches being proposed
	Queued            int    // commands waiting for a batch

	// Staleness is the age of what this node shows: everything that was acknowledged that long ago is in it.
	// While Fresh is false, the age is not known, and Staleness is 0.
	Staleness time.Duration
	Fresh     bool

	// ClockOffset is how far this node's clock is ahead of the median of the voters' clocks. ClockKnown is
	// false if this node does not lead, or if no majority has reported its clocks lately.
	ClockOffset time.Duration
	ClockKnown  bool

	// Sicknesses says why this node is not fit to lead.
	Sicknesses []wire.Sickness

	// All that follows is counted from the start of this Cluster.

	// LeaderChanges counts each new leader after the first, and each new term of the same leader.
	LeaderChanges uint64
	// FitnessHandovers counts the terms in which this node gave way, or tried to, because it was sick.
	FitnessHandovers uint64
	// Unwitnessed counts the checkpoints that waited in vain for a quorum of witnesses.
	Unwitnessed uint64
	// Forwarded counts the writes sent to the leader. ForwardErrors counts those whose outcome is unknown, or
	// that the leader could not take.
	Forwarded, ForwardErrors uint64
	// Pauses counts how often this process stood still while it led, for so long that another node might have
	// been elected.
	Pauses uint64
	// StatesSent counts the checkpoints made for nodes that lack entries which are no longer in the log.
	StatesSent uint64
	// LogWrites is how long writes to the Raft log took, fsync included.
	LogWrites raftlog.Histogram
}

// Status describes the node now. After Close, only the name is set.
func (c *Cluster) Status() Status {
	done, err := c.acquireState()
	if err != nil {
		return Status{Name: c.cfg.Name}
	}
	defer done()
	_ = c.writes.space.check()
	durable, _ := c.data.State.DurableIndex()
	first, _ := c.data.Log.FirstIndex()
	_, leader := c.raft.LeaderWithID()
	s := Status{
		Name: c.cfg.Name, Role: role(c.raft.State()), Leader: string(leader), Term: c.raft.CurrentTerm(),
		Commit: c.raft.CommitIndex(), Applied: c.machine.Applied(), Durable: durable,
		Unwitnessed: c.sealer.publisher.cosigning.unwitnessed.Load(),
		LogFirst:    first, LogLast: c.raft.LastIndex(), LogBytes: c.data.Log.Bytes(),
		LogStalled: c.data.Log.Stalled(), LogFull: c.data.Log.Full(), Scrubbed: c.data.Scrubbed(), Free: c.writes.space.free.Load(),
		Batches: c.writes.proposer.batches.Load(), Commands: c.writes.proposer.commands.Load(),
		UnderWay: len(c.writes.proposer.slots), Queued: len(c.writes.proposer.queue),
	}
	s.Staleness, s.Fresh = c.Staleness()
	if !s.Fresh {
		s.Staleness = 0
	}
	if s.Role == "leader" {
		s.ClockOffset, s.ClockKnown = c.leadership.reports.clockOffset(c.clocks.instant())
	}
	s.LeaderChanges, s.Pauses = c.follower.leaderChanges.Load(), c.follower.paused.Load()
	s.Sicknesses, s.FitnessHandovers = c.fitness.judge().all(), c.stepDown.count.Load()
	s.Forwarded, s.ForwardErrors = c.writes.forwarded.Load(), c.writes.forwardErrors.Load()
	s.StatesSent, s.LogWrites = c.machine.Snapshots().Sent(), c.data.Log.Writes()
	for _, m := range c.raft.GetConfiguration().Configuration().Servers {
		s.Members = append(s.Members, Member{Name: string(m.ID), Address: string(m.Address), Voter: m.Suffrage == raft.Voter})
	}
	return s
}

func role(s raft.RaftState) string {
	switch s {
	case raft.Leader:
		return "leader"
	case raft.Candidate:
		return "candidate"
	}
	return "follower"
}

// Known returns what this node knows of the members, without asking another. A leader knows what they report,
// any other node only its own figures.
func (c *Cluster) Known() wire.Overview {
	done, err := c.acquireState()
	if err != nil {
		return wire.Overview{Node: c.cfg.Name}
	}
	defer done()
	o, _ := c.onOverview() // it never returns an error
	return o
}

// Warnings returns one sentence for each sickness of this node. It never waits.
func (c *Cluster) Warnings() (all []string) {
	for _, s := range c.fitness.judge().all() {
		all = append(all, "this node is "+describe(s))
	}
	return all
}

// Ready returns nil when this node may be sent requests. Then it has caught up: within MaxContactAge, it has
// applied all that the leader had committed. And its log is written in time. Otherwise the error says what is
// wrong.
//
// A node is not ready when it has just started, is cut off, applies too slowly, doubts its clock, has a
// damaged file or is no longer a member. The error then names its sicknesses too. A sick node whose reads are
// good stays ready, or its clients would lose the reads as well: see Warnings.
func (c *Cluster) Ready() error {
	err := c.servesReads()
	if err == nil || c.Err() != nil || c.standing.notMember.Load() {
		return err
	}
	for _, s := range c.fitness.judge().present {
		if s.Reason != err.Error() {
			err = fmt.Errorf("%w; and this node is %s", err, describe(s))
		}
	}
	return err
}

func (c *Cluster) servesReads() error {
	if err := c.Err(); err != nil {
		return err
	}
	if c.leadership.standing.notMember.Load() {
		return c.leadership.standing.removedError()
	}
	if err := c.clocks.doubted(false); err != nil {
		return err
	}
	if err := c.data.State.Damage(); err != nil {
		return fmt.Errorf("%w: restore a backup", err)
	}
	if !c.entrance.participation.started() {
		voters := "the voters"
		if names := begin.VotersAmong(c.data.Members()); len(names) > 0 {
			voters = strings.Join(names, ", ")
		}
		return calls.Unavailable("node %s first asks the others how far its data reached: it waits for a majority of %s", c.cfg.Name, voters)
	}
	if err := c.Bounded(); err != nil {
		return err
	}
	return c.fitness.storage.hang()
}
