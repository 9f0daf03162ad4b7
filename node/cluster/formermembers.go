package cluster

import (
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
)

// formerMembersFilter drops Raft messages from members that a recovery left behind. Safe for concurrent use.
type formerMembersFilter struct {
	*core
	recovery *begin.RecoveryRecord

	mu       sync.Mutex
	reported map[string]bool // names of the nodes that the operator was told about
}

// newFormerMembersFilter returns nil if no recovery left a member behind.
func newFormerMembersFilter(n *core) (*formerMembersFilter, error) {
	r, err := n.data.RecoveryRecord()
	if err != nil || r == nil || len(r.FormerMembers) == 0 {
		return nil, err
	}
	return &formerMembersFilter{core: n, recovery: r, reported: make(map[string]bool)}, nil
}

// refuse reports whether it has answered rpc itself, because Raft must not receive it. The answers do not
// carry this node's term. Otherwise the terms of both sides would converge.
func (f *formerMembersFilter) refuse(rpc raft.RPC) bool {
	q, ok := rpc.Command.(raft.WithRPCHeader)
	if !ok {
		return false
	}
	name := string(q.GetRPCHeader().ID)
	if !slices.Contains(f.recovery.FormerMembers, name) {
		return false
	}
	if f.lacksRecoveryEntry() {
		if f.fromLeaderSinceRecovery(rpc) {
			return false
		}
	} else if begin.IsMember(f.members(), name) {
		return false
	} else if q, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
		switch ours, back := f.sharesHistory(q); {
		case ours:
			return false
		case back > 0:
			rpc.Respond(&raft.AppendEntriesResponse{Term: q.Term, LastLog: back, NoRetryBackoff: true}, nil)
			return true
		}
	}
	f.reportOnce(name)
	f.respond(rpc, fmt.Errorf("the registry of node %s was recovered without node %s "+
		"and now runs independently, as a separate cluster: %s",
		f.cfg.Name, name, f.adviceOnSides()))
	return true
}

// lacksRecoveryEntry reports whether this node was admitted but does not have the recovery's entry yet. Its
// data, the list of members included, are then from before the recovery. The members listed there may still
// run with the same data, and do not belong to the registry that this node joined.
func (f *formerMembersFilter) lacksRecoveryEntry() bool {
	return f.raft.LastIndex() < f.recovery.Index
}

// fromLeaderSinceRecovery reports whether rpc comes from a leader elected since the recovery. Former members
// do not reach the term of the recovery (distantTerm). A newcomer accepts such a leader even if the leader is
// not in its list of members: the leader may have joined later. The newcomer has no entry yet to compare, and
// no data to lose.
func (f *formerMembersFilter) fromLeaderSinceRecovery(rpc raft.RPC) bool {
	switch q := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		return q.Term >= f.recovery.Term
	case *raft.InstallSnapshotRequest:
		return q.Term >= f.recovery.Term
	}
	return false
}

// sharesHistory reports whether a leader that this node does not know as a member has the same history as
// this node since the recovery. The leader may be a member again. This node learns that only from the
// leader's entries, and so must accept them.
//
// If this message does not show the history, but one that continues an earlier entry could, back is the index
// of that earlier entry. Otherwise back is 0.
func (f *formerMembersFilter) sharesHistory(q *raft.AppendEntriesRequest) (ours bool, back uint64) {
	prev := q.PrevLogEntry
	if prev < f.recovery.Index {
		return slices.ContainsFunc(q.Entries, func(l *raft.Log) bool { return l.Index == f.recovery.Index && l.Term == f.recovery.Term }), 0
	}
	if prev == f.recovery.Index {
		return q.PrevLogTerm == f.recovery.Term, 0
	}
	if last := f.raft.LastIndex(); prev > last {
		return false, last
	}
	term, err := f.termAt(prev)
	if err != nil {
		return false, 0
	}
	if term != q.PrevLogTerm {
		return false, prev - 1
	}
	return true, 0
}

func (f *formerMembersFilter) termAt(index uint64) (uint64, error) {
	if applied, term := f.data.State.Applied(); applied == index {
		return term, nil
	}
	var l raft.Log
	err := f.data.Log.GetLog(index, &l)
	return l.Term, err
}

// adviceOnSides tells the operator how to choose between two sides that ignore each other. Neither side knows
// which is right: the node may have been recovered while a majority was alive and only cut off from it.
func (f *formerMembersFilter) adviceOnSides() string {
	return fmt.Sprintf("the registry has two sides now, and one must go. dcann watch --registry URL --until-now --after %d lists, asked of a node of each side, what only that side has. "+
		"If one side has written nothing since they parted, it goes; if both have, the one with less, and its holders sign again. Stop the nodes of that side, empty their data directories, start them, and join them to the other", f.recovery.Position)
}

// reportOnce tells the operator that a former member still runs, once for each name.
func (f *formerMembersFilter) reportOnce(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reported[name] {
		return
	}
	f.reported[name] = true
	f.cfg.OnChange(fmt.Sprintf("node %s, without which the registry of node %s was recovered, runs with its data of before, and is not listened to: %s. If it was joined again and leads by now, this node was away for too long: empty this one's", name, f.cfg.Name, f.adviceOnSides()))
}

// respond answers rpc with err, or with a refusal if it asks for a vote.
func (f *formerMembersFilter) respond(rpc raft.RPC, err error) {
	switch q := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		rpc.Respond(&raft.AppendEntriesResponse{}, err)
	case *raft.RequestVoteRequest:
		rpc.Respond(&raft.RequestVoteResponse{Term: q.Term}, nil)
	case *raft.RequestPreVoteRequest:
		rpc.Respond(&raft.RequestPreVoteResponse{Term: q.Term}, nil)
	case *raft.InstallSnapshotRequest:
		refuseState(rpc, 0, err)
	default:
		rpc.Respond(&raft.TimeoutNowResponse{}, err)
	}
}
