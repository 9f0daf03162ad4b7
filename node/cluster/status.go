package cluster

// This file reports this node's own status and readiness.

import (
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/startup"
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

	LogLast        uint64
	LogBytes       int64         // of the entries; estimated for entries from before the start
	LogStalled     time.Duration // how long the current write to the log has taken so far
	ErasurePending time.Duration // age of the oldest erasure that is still in a file; 0 if there is none
	Free           uint64        // free bytes of the file system, at most a second old

	Batches, Commands uint64 // proposed since the start
	Queued            int    // commands waiting for a batch

	// Staleness is the age of this node's state: everything that was acknowledged that long ago is in it. While Fresh is false,
	// the age is not known, and Staleness is 0.
	Staleness time.Duration
	Fresh     bool

	// ClockOffset is how far this node's clock is ahead of the median of the voters' clocks. ClockKnown is false if this node
	// does not lead, or if no majority has reported its clocks recently.
	ClockOffset time.Duration
	ClockKnown  bool

	// HealthFaults lists the faults that make this node unhealthy as a leader.
	HealthFaults []wire.HealthFault

	// All that follows is counted from the start of this Cluster.

	// LeaderChanges counts each new leader after the first, and each new term of the same leader.
	LeaderChanges uint64
	// FitnessHandovers counts the terms in which this node stepped down, or tried to, because it was unhealthy.
	FitnessHandovers uint64
	// Unwitnessed counts the checkpoints of the transparency log that were published although too few of the external witnesses
	// had cosigned them.
	Unwitnessed uint64
	// Forwarded counts the writes sent to the leader. ForwardErrors counts the ones whose outcome is unknown, or that the leader
	// could not accept.
	Forwarded, ForwardErrors uint64
	// Pauses counts how often this process was paused while it led, for so long that another node might have been elected.
	Pauses uint64
	// StatesSent counts the snapshots made for nodes that need entries which are no longer in the log.
	StatesSent uint64
	// LogWrites is how long writes to the Raft log took, fsync included.
	LogWrites raftlog.Histogram
}

// Status describes the node now. After Close, only the name is set.
func (c *Cluster) Status() Status {
	release, err := c.life.AcquireState()
	if err != nil {
		return Status{Name: c.cfg.Name}
	}
	defer release()

	_ = c.writes.CheckSpace() // refreshes the measurement
	durable, _ := c.data.State.DurableIndex()
	proposer := c.writes.proposer

	s := Status{
		Name:    c.cfg.Name,
		Role:    roleName(c.raft.State()),
		Leader:  c.raft.LeaderName(),
		Term:    c.raft.CurrentTerm(),
		Commit:  c.raft.CommitIndex(),
		Applied: c.machine.Applied(),
		Durable: durable,

		LogLast:    c.raft.LastIndex(),
		LogBytes:   c.data.Log.Bytes(),
		LogStalled: c.data.Log.Stalled(),
		Free:       c.writes.space.Free(),

		ErasurePending: c.scrubber.Pending(),

		Batches:  proposer.batches.Load(),
		Commands: proposer.commands.Load(),
		Queued:   len(proposer.queue),

		HealthFaults:     c.health.Assess().All(),
		LeaderChanges:    c.follower.leaderChanges.Load(),
		FitnessHandovers: c.stepDown.Count(),
		Unwitnessed:      c.publisher.Cosigner.Unwitnessed(),
		Forwarded:        c.writes.forwarded.Load(),
		ForwardErrors:    c.writes.forwardErrors.Load(),
		Pauses:           c.follower.pauses.Load(),
		StatesSent:       c.machine.Snapshots().Sent(),
		LogWrites:        c.data.Log.Writes(),
	}

	s.Staleness, s.Fresh = c.Staleness()
	if s.Role == "leader" {
		s.ClockOffset, s.ClockKnown = c.clocks.Offset(c.clocks.Instant())
	}
	for _, m := range c.raft.Members().Servers {
		s.Members = append(s.Members, Member{Name: string(m.ID), Address: string(m.Address), Voter: m.Suffrage == raft.Voter})
	}
	return s
}

func roleName(s raft.RaftState) string {
	switch s {
	case raft.Leader:
		return "leader"
	case raft.Candidate:
		return "candidate"
	}
	return "follower"
}

// FaultWarnings returns an error for each health fault of this node. It never waits.
func (c *Cluster) FaultWarnings() (all []error) {
	assessment := c.health.Assess()
	for _, fault := range assessment.All() {
		all = append(all, assessment.Warning(fault))
	}
	return all
}

// PublishWarning says why the log is not published, or returns nil. Only the leader knows most reasons.
func (c *Cluster) PublishWarning() error { return c.publisher.Warning() }

// ScrubWarning says why erased data cannot be removed from the files, or returns "".
func (c *Cluster) ScrubWarning() string {
	if err := c.scrubber.Fault(); err != nil {
		return fmt.Sprintf("erased data stays in this node's files: %v", health.WithoutPath(err))
	}
	return ""
}

// Role returns Status.Role, without the cost of Status.
func (c *Cluster) Role() string { return roleName(c.raft.State()) }

// Ready returns the reasons of Unready as one error, or nil.
func (c *Cluster) Ready() error { return readiness.Join(c.Unready()) }

// Unready returns nothing when this node may be sent requests: it can serve bounded reads, and no write to its log hangs.
// Otherwise it says what is wrong, and then names the node's other faults. Anybody may read the texts.
//
// A node is not ready when it has just started, is cut off, applies too slowly, suspects its clock, has a damaged file or is no
// longer a member. An unhealthy node that can serve reads stays ready, or its clients would lose the reads as well.
func (c *Cluster) Unready() []error {
	if c.self.IsRemoved() {
		return []error{c.self.RemovedError()}
	}
	if err := c.life.Err(); err != nil {
		return []error{errtext.Private(fmt.Errorf("%w (%s)", lifecycle.ErrStopped, errtext.CauseOrLog(err)), err.Error())}
	}

	// named is the ability whose fault says the same as err.
	named, err := wire.AbilityClock, c.clocks.Warning(health.AnyRole)
	if err == nil {
		named, err = "", c.checkServesReads()
	}
	if err == nil {
		named, err = wire.AbilityStore, c.health.Storage.CheckHang()
	}
	if err == nil {
		return nil
	}

	assessment := c.health.Assess()
	if !assessment.Active.Has(wire.AbilityNetwork) { // that fault names the cause
		err = c.withNetworkCause(err)
	}
	reasons := []error{err}
	for _, fault := range assessment.Active {
		if fault.Ability != named {
			reasons = append(reasons, assessment.Warning(fault))
		}
	}
	return reasons
}

func (c *Cluster) checkServesReads() error {
	if err := c.data.State.Damage(); err != nil {
		return errtext.Private(cause.FileDamaged.Errorf("a file of the state is damaged: restore a backup"), err.Error())
	}
	if err := c.backupCheck.err(); err != nil {
		return err
	}
	if !c.participation.HasStarted() {
		return c.startupCheckPendingError()
	}
	return c.freshness.checkBounded()
}

// startupCheckPendingError is for a node that has just started, and still waits for a majority to confirm that its data are not
// an older copy (membership.StartupCheck).
func (c *Cluster) startupCheckPendingError() error {
	voters := "the voters"
	if names := startup.VotersAmong(c.data.Members()); len(names) > 0 {
		voters = strings.Join(names, ", ")
	}
	return peerrpc.Unavailable("node %s first asks the others how far its data reached: it waits for a majority of %s",
		c.cfg.Name, voters)
}
