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

// Cluster is this node's part in the Raft cluster of its country. All methods are safe for concurrent use. It does not own the
// state: close the Cluster first, then the Store.
type Cluster struct {
	cfg           *Config
	life          *lifecycle.Lifetime
	participation *lifecycle.Participation
	raft          *lifecycle.Raft
	transport     *transport.Base
	data          *startup.Data
	others        *startup.Others
	machine       *fsm.Machine

	// The paths of a write and of a read.
	leadership *leadership
	writes     *writes
	reads      *reads
	freshness  *freshness
	follower   *follower

	// The background work.
	reports       *report.Table
	replication   *transport.Replication
	recentMembers *transport.RecentMembers
	clocks        *health.Clocks
	health        *health.Monitor
	transferWatch *handover.TransferWatch
	handover      *handover.Coordinator
	stepDown      *handover.StepDown
	candidacy     *handover.Candidacy
	earlyElection *handover.EarlyElection
	self          *membership.Self
	duplicates    *membership.Duplicates
	eligibility   *membership.Eligibility
	changer       *membership.Changer
	quarantine    *maintenance.Quarantine
	compactor     *maintenance.Compactor
	retention     *maintenance.Retention
	scrubber      *maintenance.Scrubber
	watchdog      *maintenance.Watchdog
	hasher        *maintenance.Hasher
	comparer      *maintenance.Comparer
	signer        *publish.Signer
	witnessProbe  *publish.WitnessProbe
	objections    *publish.Objections
	publisher     *publish.Publisher
	sealer        *publish.Sealer

	backupCheck     backupCheck
	restoreRuledOut atomic.Bool // see RestorePending

	closeOnce sync.Once
	closeErr  error
}

// Done is closed when the node cannot go on. For example, the state could not apply an entry, the log could not be written, or
// a snapshot from another node was installed (fsm.ErrReplaced). Err then says why. Close the Cluster at once: it must not go
// on answering.
func (c *Cluster) Done() <-chan struct{} { return c.life.Done() }

// Err returns why Done is closed, and nil while it is open.
func (c *Cluster) Err() error { return c.life.Err() }

// Fail closes Done for a reason that the caller found. It does not wait.
func (c *Cluster) Fail(why error) { c.life.Fail(why) }

// AppliedIndex is the Raft index up to which the state shows all entries. The header Dcann-Index carries it.
func (c *Cluster) AppliedIndex() uint64 { return c.machine.Applied() }

// Submit writes a signed object to the registry, waits until it is applied, and returns the result. An object that is already
// known returns its first result. The Result's Err is nil whenever the error is nil. A follower forwards the original bytes to
// the leader, which never forwards them again.
//
// A refusal is never based on outdated state. It comes from Apply, or from a confirmed leader that has applied everything that
// was acknowledged before the call.
//
// The error has a registry kind. Unavailable means that the write is not confirmed: its outcome may be unknown. It is safe to
// try again, here or at another node; Error.RetryAfter says when.
func (c *Cluster) Submit(ctx context.Context, o registry.Signed) (state.Result, error) {
	result, err := c.writes.submit(ctx, c.writes.signedSubmission(o))
	return result, c.withNetworkCause(err)
}

// ExpectWrite announces a write that is about to be parsed, which includes the check of its signature. While many writes are
// announced, the leader lets its next batch fill. Call parsed exactly once, before Submit, and also if the write is invalid.
func (c *Cluster) ExpectWrite() (parsed func()) {
	backlog := c.writes.proposer.backlog
	backlog.add()
	return backlog.done
}

// SubmitClusterVersion raises the cluster version, so that newer commands may be proposed. It works like Submit.
// The error's kind is Conflict if a member's release does not support that version, or if a member has not reported recently.
func (c *Cluster) SubmitClusterVersion(ctx context.Context, clusterVersion uint32) (state.Result, error) {
	return c.writes.submit(ctx, c.writes.clusterVersionSubmission(clusterVersion))
}

// ReadIndex is the barrier for a linearizable read. It returns nil when the state shows everything that any node acknowledged
// before the call. It works on every node: a follower asks the leader. The error's kind is Unavailable.
func (c *Cluster) ReadIndex(ctx context.Context) error {
	return c.withNetworkCause(c.reads.ReadIndex(ctx))
}

// WaitIndex returns nil when the state shows the entry at index. With it, a client can read on any node what it wrote on
// another. The error's kind is Unavailable.
func (c *Cluster) WaitIndex(ctx context.Context, index uint64) error {
	return c.withNetworkCause(c.reads.WaitIndex(ctx, index))
}

// Bounded is the check for a read with bounded staleness. It returns nil if the state shows everything that was acknowledged
// at least MaxContactAge ago, and otherwise an error of kind Unavailable. Once the only voter has led, it answers bounded reads
// even when it cannot write, so a full disk stops no reads.
func (c *Cluster) Bounded() error { return c.withNetworkCause(c.freshness.checkBounded()) }

// Staleness is the age of this node's state: everything that was acknowledged longer ago is certain to be in it. known is
// false until the node has led or has heard from a leader. The call takes about a hundred nanoseconds.
func (c *Cluster) Staleness() (age time.Duration, known bool) { return c.freshness.staleness() }

// Join makes a node a member, or gives a member another address. It may be called on any node.
//
// A new voter first catches up as a nonvoter, because a voter counts for the quorum. Join returns when the node
// votes and serves reads. If ctx ends while the node catches up, the error's kind is Unavailable, and the node is still promoted
// later. A replica never votes, so Join returns as soon as it serves reads.
func (c *Cluster) Join(ctx context.Context, p peerrpc.Peer, replica bool) error {
	return c.changer.Join(ctx, p, replica)
}

// Remove takes a node out of the cluster. It may be called on any node. The error's kind is Conflict when less than a majority
// of the remaining voters is alive. A leader that is to be removed transfers leadership first.
func (c *Cluster) Remove(ctx context.Context, name string) error {
	return c.changer.Remove(ctx, name)
}

// Removal returns the message that the named node was removed, and what to do about it.
func Removal(name string) string { return membership.RemovalMessage(name) }

// TransferLeadership transfers leadership to the voter named to or, if to is empty, to the healthiest voter. The error's kind
// is Unavailable if that voter does not answer, is behind, or is less healthy than the leader.
func (c *Cluster) TransferLeadership(ctx context.Context, to string) error {
	return c.changer.TransferLeadership(ctx, to)
}

// Knows reports whether this node has heard of the named node. Only such nodes may connect. A removed founder still may,
// so that it learns of its removal, but its Raft messages and all calls except hello are refused.
// The same holds for a node that a recovery left behind, so that both sides notice a split.
func (c *Cluster) Knows(name string) bool {
	return c.others.Knows(name) || c.others.RecoveryWithout(name) != nil
}

// Check compares the states of all members at one index. Equal hashes mean that the members have written the same
// bytes since the registry began. With full, every member also reads its Raft log and all rows of a snapshot of its state, and
// compares the rows with the hash. That takes minutes on a large state, but reads and writes go on. Any node can be asked. The
// error's kind is Unavailable.
func (c *Cluster) Check(ctx context.Context, full bool) (wire.CheckReport, error) {
	return c.comparer.Check(ctx, full)
}

// Scrub removes erased data from this node's files now, without waiting for Config.ScrubEvery. An erasure deletes a person's
// record from the state, but its bytes remain on disk. So Scrub truncates the Raft log through the last erasure, rewrites the log's
// file, and compacts the state. A follower that lacks these entries then needs a snapshot. Writes and reads go on.
//
// It returns nil only if no file has the bytes. If an open snapshot still has them, the error names it, and is of kind Unavailable.
//
// When the erasure is the last entry of the log, only a leader can remove it. On another node Scrub then returns an error; the
// next Scrub succeeds once another entry follows.
func (c *Cluster) Scrub(ctx context.Context) error { return c.scrubber.ScrubNow(ctx) }

// Space returns an error of kind Unavailable while less than Config.MinFree is free on the disk. Most writes are refused then.
func (c *Cluster) Space() error { return c.writes.CheckSpace() }

// Alive is the liveness check. It returns nil when Raft's main loop, the loop that applies entries, and the disk of the Raft
// log have responded. A busy loop need not respond: it is enough that it makes progress, or waits for disk space. If ctx is
// done first, Alive returns the error of ctx.
//
// So a node is alive without a quorum, with a full or failing disk, with a wrong clock, as a replica, and while it receives a
// snapshot or applies many entries. A restart would not help in these cases.
func (c *Cluster) Alive(ctx context.Context) error { return c.watchdog.Alive(ctx) }

// Clock returns the time on this node, and why it may be wrong.
func (c *Cluster) Clock() wire.ClockReport {
	return wire.ClockReport{
		Node:  c.cfg.Name,
		Time:  c.cfg.Clock.Now().UTC().Truncate(time.Millisecond),
		Doubt: c.clocks.WarningText(),
		Ahead: c.clocks.TimeAhead().Milliseconds(),
	}
}

// TimeAhead is how far registry time, which is the time of the last applied entry, is ahead of this node's clock. Clocks may
// differ by MaxClockOffset, so up to that much the result is 0. A positive result means that this clock is wrong, or that an
// entry was written with a wrong clock.
func (c *Cluster) TimeAhead() time.Duration { return c.clocks.TimeAhead() }

// ConfirmClock records an operator's confirmation that this machine's clock is right. A node that suspects its clock, for example
// because the clock was set, writes nothing until then. The confirmation survives a restart. ConfirmClock returns the report from
// before the call, with the warning that is now cleared. If the clock disagrees with the majority's, this node still writes
// nothing.
func (c *Cluster) ConfirmClock() (wire.ClockReport, error) {
	before := c.Clock()
	c.clocks.Watch.Confirm()
	c.leadership.retryNow()
	return before, c.clocks.Watch.Save()
}

// Objections returns the objections that keep the registry's transparency log from being signed. Witnesses are external servers
// that cosign that log, and a witness objects if it has cosigned a version that the log does not extend. Only voters know of
// objections.
func (c *Cluster) Objections() []logsigner.Objection {
	release, err := c.life.AcquireState()
	if err != nil {
		return nil
	}
	defer release()
	return c.objections.Active()
}

// WitnessFailure returns why the named witness has failed the last request to cosign, or nil. Only the leader knows that.
func (c *Cluster) WitnessFailure(name string) error { return c.publisher.Cosigner.Failure(name) }

// Overrule sets aside a witness's objection. The other voters learn of that before the transparency log is signed again.
// The errors are those of logsigner.Objections.Overrule. wire.OverruleBackups sets aside the cause of BehindBackups, on this node
// alone. It needs no leader.
func (c *Cluster) Overrule(witness string) error {
	release, err := c.life.AcquireState()
	if err != nil {
		return err
	}
	defer release()

	if witness == wire.OverruleBackups && c.backupCheck.isBehind() {
		return c.overruleBackups()
	}
	return c.objections.Overrule(witness)
}
