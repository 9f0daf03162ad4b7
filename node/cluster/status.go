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

// Member is a node in the Raft configuration.
type Member struct {
	Name    string
	Address string
	Voter   bool
}

// Status describes one node to its operator. Its fields are read one after another, so it is not an atomic snapshot.
type Status struct {
	Name    string
	Role    string // leader, candidate or follower
	Leader  string // the leader's name; empty if no leader is known
	Term    uint64
	Members []Member

	Commit  uint64 // commit index
	Applied uint64 // index of the last entry applied to the state
	Durable uint64 // index up to which the state is flushed to disk

	LastLogIndex uint64
	// LogBytes is the total size of the Raft log's entries. The size of entries that were written before the node started is an
	// estimate.
	LogBytes       int64
	LogStalled     time.Duration // duration of the Raft log write in progress
	ErasurePending time.Duration // age of the oldest erasure that is still in a file; 0 if there is none
	FreeDiskBytes  uint64        // free bytes in the file system, measured at most a second ago

	Batches, Commands uint64 // proposed since the start
	Queued            int    // commands waiting for a batch

	// Staleness bounds the age of this node's state: the state includes every write that was acknowledged at least that long ago.
	// It is 0 while StalenessKnown is false.
	Staleness      time.Duration
	StalenessKnown bool

	// ClockOffset is how far this node's clock is ahead of the median of the voters' clocks. ClockKnown is false if this node
	// does not lead, or if no majority has reported its clocks recently.
	ClockOffset time.Duration
	ClockKnown  bool

	// HealthFaults lists the faults that make this node unhealthy as a leader.
	HealthFaults []wire.HealthFault

	// The counters below start at zero when the Cluster is opened.

	// LeaderChanges counts each new leader after the first, and each new term of the same leader.
	LeaderChanges uint64
	// UnhealthyStepDowns counts the terms in which this node stepped down, or tried to, because it was unhealthy.
	UnhealthyStepDowns uint64
	// UnwitnessedCheckpoints counts the checkpoints that were published without a quorum of witness cosignatures.
	UnwitnessedCheckpoints uint64
	// Forwarded counts the writes sent to the leader. ForwardErrors counts the ones whose outcome is unknown, or that the leader
	// could not accept.
	Forwarded, ForwardErrors uint64
	// Pauses counts how often this process was paused while it was the leader, if the pause was long enough for another node to
	// be elected.
	Pauses uint64
	// SnapshotsSent counts the snapshots made for nodes that need entries which the Raft log has already dropped.
	SnapshotsSent uint64
	// LogWrites is a histogram of Raft log write latencies, fsync included.
	LogWrites raftlog.DurationHistogram
}

// Status returns the node's current status. After Close, only Name is set.
func (c *Cluster) Status() Status {
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return Status{Name: c.cfg.Name}
	}
	defer release()

	_ = c.writes.CheckSpace() // refreshes the free-space measurement
	durable, _ := c.data.State.DurableIndex()
	proposer := c.writes.proposer

	s := Status{
		Name:    c.cfg.Name,
		Role:    roleName(c.raft.State()),
		Leader:  c.raft.LeaderName(),
		Term:    c.raft.CurrentTerm(),
		Commit:  c.raft.CommitIndex(),
		Applied: c.machine.AppliedIndex(),
		Durable: durable,

		LastLogIndex:  c.raft.LastIndex(),
		LogBytes:      c.data.Log.SizeBytes(),
		LogStalled:    c.data.Log.CurrentStallDuration(),
		FreeDiskBytes: c.writes.space.LastFreeBytes(),

		ErasurePending: c.scrubber.OldestUnscrubbedErasureAge(),

		Batches:  proposer.batches.Load(),
		Commands: proposer.commands.Load(),
		Queued:   len(proposer.queue),

		HealthFaults:           c.health.AssessHealth().AllFaults(),
		LeaderChanges:          c.follower.leaderChanges.Load(),
		UnhealthyStepDowns:     c.stepDown.StepDownCount(),
		UnwitnessedCheckpoints: c.publisher.Cosigner.UnwitnessedCheckpointCount(),
		Forwarded:              c.writes.forwarded.Load(),
		ForwardErrors:          c.writes.forwardErrors.Load(),
		Pauses:                 c.follower.pauses.Load(),
		SnapshotsSent:          c.machine.SnapshotStore().SentSnapshotCount(),
		LogWrites:              c.data.Log.WriteLatencies(),
	}

	s.Staleness, s.StalenessKnown = c.Staleness()
	if s.Role == "leader" {
		s.ClockOffset, s.ClockKnown = c.clocks.OffsetFromMajority(c.clocks.ReadBothClocks())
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

// HealthWarnings returns an error for each health fault of this node. It never waits.
func (c *Cluster) HealthWarnings() (all []error) {
	assessment := c.health.AssessHealth()
	for _, fault := range assessment.AllFaults() {
		all = append(all, assessment.PublicWarning(fault))
	}
	return all
}

// PublicationWarning returns why the registry's log is not being published, or nil. Most causes are visible only on the leader.
func (c *Cluster) PublicationWarning() error { return c.publisher.ReasonNotPublishing() }

// ErasureScrubWarning says why erased data cannot be removed from the files, or returns "".
func (c *Cluster) ErasureScrubWarning() string {
	if err := c.scrubber.Fault(); err != nil {
		return fmt.Sprintf("erased data stays in this node's files: %v", health.StripErrorPath(err))
	}
	return ""
}

// Role returns Status.Role, without the cost of Status.
func (c *Cluster) Role() string { return roleName(c.raft.State()) }

// CheckReady joins the errors of NotReadyReasons into one. It returns nil if the node is ready.
func (c *Cluster) CheckReady() error { return readiness.JoinProblems(c.NotReadyReasons()) }

// NotReadyReasons returns nil if this node is ready for requests. Ready means that the node can serve bounded reads, and that no
// write to its Raft log hangs. If the node is not ready, the result has the main reason first, followed by the node's other
// faults. The messages are safe to show to anyone.
//
// A node is not ready when it has just started, is partitioned, applies entries too slowly, suspects its clock, has a damaged
// file or is no longer a member. An unhealthy node stays ready as long as it can serve reads, so that its clients can still read.
func (c *Cluster) NotReadyReasons() []error {
	if c.self.IsRemoved() {
		return []error{c.self.RemovedError()}
	}
	if err := c.life.Err(); err != nil {
		return []error{errtext.AddPrivateDetails(fmt.Errorf("%w (%s)", lifecycle.ErrStopped, errtext.PublicCauseOrLogHint(err)), err.Error())}
	}

	// Find err, the main reason why the node is not ready. If err is about the clock or the storage, the variable "named" holds
	// that ability. The loop below then skips the health fault of that ability, so that the problem is not reported twice.
	named, err := wire.AbilityClock, c.clocks.CheckWallClock(health.CheckAsAnyRole)
	if err == nil {
		named, err = "", c.checkServesReads()
	}
	if err == nil {
		named, err = wire.AbilityStore, c.health.Storage.CheckWriteNotStalled()
	}
	if err == nil {
		return nil
	}

	assessment := c.health.AssessHealth()
	if !assessment.Active.Affect(wire.AbilityNetwork) { // an active network fault already names the cause
		err = c.withNetworkCause(err)
	}
	reasons := []error{err}
	for _, fault := range assessment.Active {
		if fault.Ability != named {
			reasons = append(reasons, assessment.PublicWarning(fault))
		}
	}
	return reasons
}

func (c *Cluster) checkServesReads() error {
	if err := c.data.State.CorruptionError(); err != nil {
		return errtext.AddPrivateDetails(cause.FileDamaged.Errorf("a file of the state is damaged: restore a backup"), err.Error())
	}
	if err := c.backupCheck.err(); err != nil {
		return err
	}
	if !c.participation.HasStarted() {
		return c.startupCheckPendingError()
	}
	return c.freshness.checkBounded()
}

// startupCheckPendingError returns the error that a node reports just after its start. The node is then waiting for a majority to
// confirm that the node's data were not rolled back (membership.StartupCheck).
func (c *Cluster) startupCheckPendingError() error {
	voters := "the voters"
	if names := startup.VoterNames(c.data.Members()); len(names) > 0 {
		voters = strings.Join(names, ", ")
	}
	return peerrpc.Unavailablef("node %s first asks the others how far its data reached: it waits for a majority of %s",
		c.cfg.Name, voters)
}
