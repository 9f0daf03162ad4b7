package cluster

// This file has the client and the handler of peerrpc.MethodFollowerReport. Every follower regularly sends a status report to the
// leader. The reply has the leader's commit index, from which the follower learns how fresh its own state is.
//
// The call also distributes each member's high-water mark, the last entry that the member has applied. All members store these
// marks, so that they can detect a member that restarts with an older copy of its data.

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// highWaterSaveInterval is how often the members' high-water marks are written to disk.
const highWaterSaveInterval = time.Second

// reportReply is the leader's reply to a report.Report.
type reportReply struct {
	Term   uint64 `cbor:"1,keyasint"`
	Commit uint64 `cbor:"2,keyasint"` // the leader's commit index, which covers every acknowledged write

	// HighWaterMarks holds each member's high-water mark. All members store them for membership.StartupCheck.
	HighWaterMarks map[string]startup.HighWaterMark `cbor:"3,keyasint,omitempty"`

	Clock registry.Millis `cbor:"4,keyasint"` // the leader's wall clock

	KeepFrom uint64 `cbor:"5,keyasint,omitempty"` // the first Raft entry that any snapshot receiver still needs

	// SplitWarning is the leader's warning about a split brain. The leader sends the warning because followers cannot detect a
	// split brain themselves.
	SplitWarning string `cbor:"6,keyasint,omitempty"`
}

// maxLeaderStaleness bounds how long a deposed leader can keep replying to reports. A leader replies only if a majority has
// confirmed its leadership within this time.
func (f *follower) maxLeaderStaleness() time.Duration { return 2 * f.cfg.LeaseTimeout }

// reportToLeader sends this node's report to the leader, and uses the reply to update the estimate of this node's staleness.
func (f *follower) reportToLeader(ctx context.Context, leader string) {
	ctx, cancel := context.WithTimeout(ctx, f.cfg.ElectionTimeout)
	defer cancel()

	sent := f.clocks.ReadBothClocks()
	var reply reportReply
	err := f.others.Call(ctx, leader, peerrpc.MethodFollowerReport, f.ownReport(), &reply)

	// Any reply, even an error, shows whether the leader still regards this node as a member.
	_, isUnreached := errors.AsType[*peerrpc.UnreachableError](err)
	if answered := !isUnreached; answered {
		f.self.SetRemovedAccordingToPeers(errors.Is(err, peerrpc.ErrCallerNotMember))
	}
	f.duplicates.FailIfDuplicate(err) // the leader may have seen another process with this node's name
	if err != nil {
		return
	}

	f.data.HighWaterMarks.Merge(reply.HighWaterMarks)
	f.others.RecordSplitBrainWarningFromLeader(reply.SplitWarning)
	f.retention.RecordIndexNeededByPeer(leader, reply.KeepFrom)
	if reply.Term < f.raft.CurrentTerm() {
		return
	}

	// The leader may have been deposed up to maxLeaderStaleness ago without knowing it. It would then lack all writes since that
	// moment. So treat its commit index as current only as of maxLeaderStaleness before the request was sent.
	f.freshness.recordCommit(sent.Minus(f.maxLeaderStaleness()), reply.Commit, f.machine.AppliedIndex())
	f.clocks.CompareWithLeader(sent, reply.Clock)
}

// ownReport returns this node's current status.
func (f *follower) ownReport() report.Report {
	durable, _ := f.data.State.DurableIndex()
	last, lastTerm := f.data.LastIndexAndTerm()

	// Read the applied index before assessing health, because some checks depend on the state. When the leader promotes a
	// nonvoter, it assumes that the checks ran at or after the reported index (membership.VoterEligibility).
	applied := f.machine.AppliedIndex()
	assessment := f.health.AssessHealth()
	faults := assessment.AllFaults()

	return report.Report{
		Term:              f.raft.CurrentTerm(),
		Applied:           applied,
		DurableIndex:      durable,
		LastIndex:         last,
		LastTerm:          lastTerm,
		Clock:             f.clocks.Now(),
		MaxClusterVersion: state.MaxClusterVersion,
		Version:           f.cfg.Version,
		Replica:           f.cfg.Replica,
		Reach:             f.data.OwnHighWaterMark(),
		ProcessID:         f.others.ProcessID,
		ClockWarning:      f.clocks.WarningText(),
		Health:            faults.OverallFitness(),
		Faults:            faults,
		Recovered:         assessment.HasOnlyClearedFaults(),
		SlowAbilities:     f.health.SlowAbilities(),
		UnloggedEntries:   f.data.State.EntriesLeftToBackfill(),
		Settings:          f.leaderSettings(),
		KeepFrom:          f.retention.LowestIndexNeededLocally(),

		RefusesSnapshot: f.health.Storage.LastSnapshotSpaceError() != nil,
		Stale:           f.freshness.checkBounded() != nil,
		OnlyBehind:      assessment.OnlyBehind,
	}
}

// leaderSettings lists the optional, leader-only settings that this node has configured. A missing setting is not a fault in
// itself. However, the leader does not promote a nonvoter that lacks one of the leader's own settings.
func (f *follower) leaderSettings() []string {
	var names []string
	if f.cfg.LogSigner != nil {
		names = append(names, "checkpoint-key and log-host")
	}
	if f.cfg.Zone != nil {
		names = append(names, "zone and zone-root")
	}

	if policy := f.data.State.Policy(); policy != nil && f.cfg.Witnesses != nil {
		if trust, _ := f.cfg.Witnesses(policy.Country); trust != nil {
			names = append(names, "witnesses")
		}
	}
	return names
}

// handleReport runs on the leader. It stores a follower's report, and replies with the commit index.
func (f *follower) handleReport(from string, r report.Report) (reportReply, error) {
	if !f.raft.IsLeader() {
		return reportReply{}, peerrpc.ErrNoLeader
	}
	if f.duplicates.IsDuplicate(from, r.ProcessID) {
		return reportReply{}, peerrpc.ErrDuplicateNode
	}

	// Store the report even if this leader may not propose yet. Before it may propose, the leader must compare its clock with the
	// clocks of a majority. These reports carry those clock readings.
	f.health.Contacts.RecordIncomingCall(from)
	f.retention.RecordIndexNeededByPeer(from, r.KeepFrom)
	now := f.clocks.ReadBothClocks()
	clockAhead := time.Duration(r.Clock-registry.MillisOf(now.Wall)) * time.Millisecond
	f.reports.Put(from, report.ReceivedReport{Report: r, At: time.Now(), LeaderTerm: f.raft.CurrentTerm(),
		ClockAhead: clockAhead, Skew: now.WallMinusMonotonic()})

	term := f.leadership.Leading()
	if term == nil {
		return reportReply{}, peerrpc.ErrNoLeader
	}
	leaderClock, err := f.leadership.checkedTime()
	if err != nil {
		return reportReply{}, err
	}
	reply := reportReply{
		Term: term.Term, Commit: f.raft.CommitIndex(), HighWaterMarks: f.updateHighWaterMarks(), Clock: leaderClock, KeepFrom: f.retention.LowestIndexNeededInCluster(),
	}

	// Reply only if a majority has recently confirmed this node's leadership. A newer leader may have committed further entries.
	if age, known := f.freshness.staleness(); !known || age > f.maxLeaderStaleness() {
		return reportReply{}, peerrpc.ErrNoLeader
	}
	return reply, nil
}

// handlePing replies to another voter's ping, with a fresh report if the caller requests one.
func (f *follower) handlePing(from string, request health.PingRequest) health.PingReply {
	f.health.Contacts.RecordPing(from, request)

	reply := health.PingReply{ReachesWitnesses: f.witnessProbe.ReachedQuorum(), Padding: request.Padding}
	if request.WantReport {
		reply.Report = new(f.ownReport())
	}
	if request.WantProfile && f.cfg.Profile != nil {
		reply.Profile = new(f.cfg.Profile())
	}
	return reply
}

// updateHighWaterMarks raises each member's high-water mark to the value in its last report, and returns all marks.
func (f *follower) updateHighWaterMarks() map[string]startup.HighWaterMark {
	reported := map[string]startup.HighWaterMark{f.cfg.Name: f.data.OwnHighWaterMark()}
	for name, r := range f.reports.All() {
		reported[name] = r.Reach
	}

	f.data.HighWaterMarks.Merge(reported)
	return f.data.HighWaterMarks.PruneToMembers(f.raft.Members())
}

// saveHighWaterMarks writes the members' high-water marks to disk periodically, and once more when the node closes.
func (f *follower) saveHighWaterMarks() {
	f.life.RepeatUntilClosing(highWaterSaveInterval, f.data.HighWaterMarks.Save)
	f.data.HighWaterMarks.Save()
}
