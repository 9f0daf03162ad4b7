package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/handover"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/publish"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/cluster/internal/transport"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Cluster is this node's member of its country's Raft cluster. All methods are safe for concurrent use. The Cluster does not own
// the state: close the Cluster first, then the state.Store.
type Cluster struct {
	cfg           *Config
	life          *lifecycle.Lifetime
	participation *lifecycle.RaftParticipation
	raft          *lifecycle.Raft
	transport     *transport.BaseTransport
	data          *startup.NodeStorage
	others        *startup.Peers
	machine       *fsm.StateMachine

	// These parts serve writes and reads.
	leadership *leadership
	writes     *writes
	reads      *reads
	freshness  *freshness
	follower   *follower

	// These parts run in the background.
	reports       *report.LatestReports
	replication   *transport.ReplicationTracker
	recentMembers *transport.RecentMembers
	clocks        *health.Clocks
	health        *health.Monitor
	transferWatch *handover.TransferWatchdog
	handover      *handover.LeadershipTransferrer
	stepDown      *handover.StepDownController
	candidacy     *handover.CandidacyGuard
	earlyElection *handover.EarlyElection
	self          *membership.OwnMembership
	duplicates    *membership.DuplicateDetector
	eligibility   *membership.VoterEligibility
	changer       *membership.Changer
	quarantine    *maintenance.Quarantine
	compactor     *maintenance.RaftLogCompactor
	retention     *maintenance.RaftLogRetention
	scrubber      *maintenance.Scrubber
	watchdog      *maintenance.Watchdog
	hasher        *maintenance.StateHasher
	comparer      *maintenance.StateComparer
	signer        *publish.Signer
	witnessProbe  *publish.WitnessProbe
	objections    *publish.WitnessObjections
	publisher     *publish.Publisher
	sealer        *publish.Sealer

	backupCheck     backupCheck
	restoreRuledOut atomic.Bool // caches a false result of IsNewTimelinePending

	closeOnce sync.Once
	closeErr  error
}

// Done returns a channel that is closed when the node must stop. For example, the state could not apply an entry, the Raft log
// could not be written, or a snapshot from another node was installed (fsm.ErrStateReplaced). Err then says why. The node must
// not serve further requests, so the caller must close the Cluster at once.
func (c *Cluster) Done() <-chan struct{} { return c.life.Failed() }

// Err returns the reason why Done was closed, or nil while Done is open.
func (c *Cluster) Err() error { return c.life.Err() }

// Fail closes Done, and makes Err return the given error. It does not block.
func (c *Cluster) Fail(err error) { c.life.Fail(err) }

// AppliedIndex returns the Raft index up to which all entries are visible in the state. The Dcann-Index header carries it.
func (c *Cluster) AppliedIndex() uint64 { return c.machine.AppliedIndex() }

// Submit writes a signed object to the registry, waits until it is applied, and returns the result. Resubmitting an object
// returns its original result. Result.Err is nil whenever the returned error is nil. A follower forwards the original bytes to
// the leader, which never forwards them again.
//
// A rejection is never based on outdated state. It comes either from Apply or from a confirmed leader. That leader has first
// applied every write that was acknowledged before the call.
//
// The error has a registry kind. The kind Unavailable means that the write is not confirmed, and its outcome may be unknown. The
// caller can safely retry, here or at another node. Error.RetryAfter says when to retry.
func (c *Cluster) Submit(ctx context.Context, signedObject registry.Signed) (state.Result, error) {
	result, err := c.writes.submit(ctx, c.writes.signedSubmission(signedObject))
	return result, c.withNetworkCause(err)
}

// AnnouncePendingWrite announces a write that is about to be parsed and verified. While many writes are announced, the leader
// delays its next batch to include them. The caller must call the returned function exactly once, even if the write is invalid,
// and must do so before it calls Submit.
func (c *Cluster) AnnouncePendingWrite() (doneParsing func()) {
	backlog := c.writes.proposer.backlog
	backlog.add()
	return backlog.done
}

// SubmitClusterVersion raises the cluster version, so that newer commands may be proposed. It works like Submit.
// The error's kind is Conflict if a member's release does not support that version, or if a member has not reported recently.
func (c *Cluster) SubmitClusterVersion(ctx context.Context, clusterVersion uint32) (state.Result, error) {
	return c.writes.submit(ctx, c.writes.clusterVersionSubmission(clusterVersion))
}

// AwaitAcknowledgedWrites is the barrier for a linearizable read. It returns nil once the state includes everything that any node
// acknowledged before the call. It works on every node: a follower queries the leader. If the wait fails, the error's kind is
// Unavailable.
func (c *Cluster) AwaitAcknowledgedWrites(ctx context.Context) error {
	return c.withNetworkCause(c.reads.ReadIndex(ctx))
}

// AwaitAppliedIndex waits until the entry at index is applied to the state. It lets a client read its own write on any node. If
// the wait fails, the error's kind is Unavailable.
func (c *Cluster) AwaitAppliedIndex(ctx context.Context, index uint64) error {
	return c.withNetworkCause(c.reads.WaitIndex(ctx, index))
}

// CheckStalenessWithinLimit checks whether this node may serve a read with bounded staleness. It returns nil if the state includes
// everything that was acknowledged at least MaxContactAge ago. Otherwise it returns an error of kind Unavailable. Once a sole
// voter has been elected, it passes the check even when it cannot write. A full disk therefore does not stop its reads.
func (c *Cluster) CheckStalenessWithinLimit() error {
	return c.withNetworkCause(c.freshness.checkBounded())
}

// Staleness returns an upper bound on the age of this node's state: the state includes every write older than that age. The
// second result is false until the node has been leader or has heard from one. The call takes about a hundred nanoseconds.
func (c *Cluster) Staleness() (age time.Duration, known bool) { return c.freshness.staleness() }

// AddMember adds a node to the cluster, or changes a member's address. It may be called on any node.
//
// A new voter first catches up as a nonvoter, because a lagging voter would count towards the quorum. AddMember returns when the
// new node votes and serves reads. If ctx ends while the node catches up, the error's kind is Unavailable, and the node is still
// promoted later. A replica never votes, so AddMember returns as soon as the replica serves reads.
func (c *Cluster) AddMember(ctx context.Context, member peerrpc.Peer, asReplica bool) error {
	return c.changer.AddNode(ctx, member, asReplica)
}

// RemoveMember takes a node out of the cluster. It may be called on any node. The error's kind is Conflict when less than a
// majority of the remaining voters is alive. A leader that is to be removed transfers leadership first.
func (c *Cluster) RemoveMember(ctx context.Context, nodeName string) error {
	return c.changer.Remove(ctx, nodeName)
}

// RemovalMessage returns a message that tells an operator that the named node was removed, and what to do about it.
func RemovalMessage(nodeName string) string { return membership.RemovalMessage(nodeName) }

// TransferLeadership transfers leadership to the named voter, or to the healthiest voter if the name is empty. The error's kind
// is Unavailable if that voter does not respond, is behind, or is less healthy than the leader.
func (c *Cluster) TransferLeadership(ctx context.Context, voterName string) error {
	return c.changer.TransferLeadership(ctx, voterName)
}

// IsKnownNode reports whether this node has heard of the named node. Only known nodes may connect. A removed founder remains
// known, so that it can learn of its removal. A node that was dropped during a recovery also remains known, so that both sides
// can detect a split brain. This node rejects the Raft messages of both, and all their calls except "hello".
func (c *Cluster) IsKnownNode(name string) bool {
	return c.others.IsKnown(name) || c.others.FindRecoveryThatDroppedNode(name) != nil
}

// CompareStates compares the state hashes of all members at one index. Equal hashes mean that the members have written the same
// bytes since the registry began. If verifyAllRows is true, every member also reads its Raft log, and checks all rows of a state
// snapshot against the hash. That takes minutes on a large state, but reads and writes continue. CompareStates may be called on
// any node. If it fails, the error's kind is Unavailable.
func (c *Cluster) CompareStates(ctx context.Context, verifyAllRows bool) (wire.CheckReport, error) {
	return c.comparer.RequestComparison(ctx, verifyAllRows)
}

// ScrubErasedData runs the erasure scrub now, without waiting for Config.ScrubEvery. An erasure deletes a person's record from
// the state, but the record's bytes remain on disk. To remove them, the scrub truncates the Raft log through the last erasure,
// rewrites the log's file, and compacts the state. A follower that lacks the truncated entries then needs a snapshot. Writes and
// reads continue.
//
// ScrubErasedData returns nil only if no file still contains the erased bytes. If an open snapshot still contains them, the error
// names the snapshot, and is of kind Unavailable.
//
// When the erasure is the last entry of the Raft log, only a leader can remove that entry. On any other node, the scrub fails
// until another entry follows.
func (c *Cluster) ScrubErasedData(ctx context.Context) error { return c.scrubber.ScrubNow(ctx) }

// CheckDiskSpace returns an error of kind Unavailable while less than Config.MinFree is free on the disk. Most writes are
// rejected then.
func (c *Cluster) CheckDiskSpace() error { return c.writes.CheckSpace() }

// CheckAlive is the liveness check. It waits for a response from Raft's main loop, from the loop that applies entries, and from
// the Raft log's disk, and then returns nil. A busy loop also passes if it is making progress or waiting for disk space. If ctx
// is done first, CheckAlive returns ctx's error.
//
// The check is meant to fail only if a restart would help. It passes on a replica, on a node without a quorum, and despite a full
// disk, a failing disk or a wrong clock. It also passes while a node receives a snapshot or applies many entries.
func (c *Cluster) CheckAlive(ctx context.Context) error { return c.watchdog.CheckAlive(ctx) }

// ClockReport returns this node's time, and the warning if its clock is suspect.
func (c *Cluster) ClockReport() wire.ClockReport {
	return wire.ClockReport{
		Node:  c.cfg.Name,
		Time:  c.cfg.Clock.Now().UTC().Truncate(time.Millisecond),
		Doubt: c.clocks.WarningText(),
		Ahead: c.clocks.RegistryTimeAheadBy().Milliseconds(),
	}
}

// RegistryTimeAheadBy returns how far the time of the last applied entry (registry time) is ahead of this node's clock. It
// returns 0 for a difference of up to MaxClockOffset, which is tolerated. A positive result means that this clock is wrong, or
// that an entry was written with a wrong clock.
func (c *Cluster) RegistryTimeAheadBy() time.Duration { return c.clocks.RegistryTimeAheadBy() }

// ConfirmClock records an operator's confirmation that this machine's clock is correct. A node writes nothing while its clock is
// suspect, for example after a step, until it gets this confirmation. The confirmation survives a restart, but does not let the
// node write while its clock disagrees with the majority's. ConfirmClock returns the clock report from before the call, so the
// report still shows the warning.
func (c *Cluster) ConfirmClock() (wire.ClockReport, error) {
	before := c.ClockReport()
	c.clocks.Watch.ConfirmClock()
	c.leadership.retryNow()
	return before, c.clocks.Watch.Save()
}

// WitnessObjections returns the witness objections that block the signing of the registry's log. A witness objects if it has
// cosigned a checkpoint that the log does not extend. Only voters track objections.
func (c *Cluster) WitnessObjections() []logsigner.Objection {
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return nil
	}
	defer release()
	return c.objections.Active()
}

// LastWitnessError returns the error of the last cosigning request to the named witness, or nil. Only the leader has this
// information.
func (c *Cluster) LastWitnessError(witnessName string) error {
	return c.publisher.Cosigner.LastWitnessError(witnessName)
}

// OverruleObjection dismisses a witness's objection. The other voters are informed before the registry's log is signed again.
// OverruleObjection returns the errors of logsigner.ObjectionStore.Overrule.
//
// If witnessName is the special name wire.OverruleBackups, the call instead lifts the hold that CheckNotBehindBackups reports.
// Lifting the hold affects only this node, and needs no leader.
func (c *Cluster) OverruleObjection(witnessName string) error {
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return err
	}
	defer release()

	if witnessName == wire.OverruleBackups && c.backupCheck.isBehind() {
		return c.overruleBackups()
	}
	return c.objections.Overrule(witnessName)
}
