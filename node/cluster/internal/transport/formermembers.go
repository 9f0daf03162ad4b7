package transport

import (
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
)

// FormerMemberFilter drops Raft messages from the members that were left behind in a recovery from quorum loss.
//
// After the loss of a majority, an operator recovers one node. That node appends a "recovery entry" in a much higher term. The
// entry is a configuration without the lost nodes. If the lost nodes come back, they are still a majority of the old
// configuration. By Raft's rules they could make the recovered node their follower, and undo the writes that it has acknowledged
// since the recovery.
//
// FormerMemberFilter is safe for concurrent use.
type FormerMemberFilter struct {
	Name     string // this node's name
	Recovery *startup.RecoveryRecord
	Raft     Raft
	Log      *raftlog.Log
	State    *state.Store
	Event    event.Reporter

	mu     sync.Mutex
	logged map[string]bool // former members that were already logged
}

// RejectIfFromFormerMember rejects rpc if Raft must not receive it. The result is true if rpc was rejected. A rejection never
// reveals this node's term. If the former members learned that term, they would adopt it, and could then win an election in a
// later term.
func (f *FormerMemberFilter) RejectIfFromFormerMember(rpc raft.RPC) bool {
	command, ok := rpc.Command.(raft.WithRPCHeader)
	if !ok {
		return false
	}
	sender := string(command.GetRPCHeader().ID)
	if !slices.Contains(f.Recovery.FormerMembers, sender) {
		return false
	}

	rejoined, retryAt := f.hasRejoined(sender, rpc)
	if rejoined {
		return false
	}
	// It is not known yet whether the sender has rejoined. Respond like a lagging follower, so that the sender retries from index
	// retryAt. This node can then compare the sender's entry at that index with its own.
	if request, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && retryAt > 0 {
		rpc.Respond(&raft.AppendEntriesResponse{Term: request.Term, LastLog: retryAt, NoRetryBackoff: true}, nil)
		return true
	}

	f.warnOnce(sender)
	reject(rpc, fmt.Errorf("the registry of node %s was recovered without node %s "+
		"and now runs independently, as a separate cluster: %s",
		f.Name, sender, f.splitBrainAdvice()))
	return true
}

// hasRejoined reports whether a former member has joined the recovered cluster. If rpc is inconclusive, retryAt may name an
// earlier index: an AppendEntries request with that PrevLogEntry could settle the question. In all other cases, retryAt is 0.
func (f *FormerMemberFilter) hasRejoined(sender string, rpc raft.RPC) (rejoined bool, retryAt uint64) {
	// This node may itself have just joined, and not have the recovery entry yet. Its configuration is then from before the
	// recovery, and so says nothing about who is a member now.
	if f.Raft.LastIndex() < f.Recovery.Index {
		return f.isFromLeaderSinceRecovery(rpc), 0
	}

	if startup.IsMember(f.Raft.Members(), sender) {
		return true, 0
	}

	// The sender may have rejoined while this node was down. This node can learn that only from the sender's entries.
	if request, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
		return f.SenderHasRecoveryEntry(request)
	}
	return false, 0
}

// isFromLeaderSinceRecovery reports whether rpc comes from a leader that was elected after the recovery. It compares terms,
// because the nodes that were left behind never reach the term of the recovery entry. Only a node that has just joined relies on
// this weaker check. Such a node has no entry to compare yet, and no data to lose.
func (f *FormerMemberFilter) isFromLeaderSinceRecovery(rpc raft.RPC) bool {
	switch request := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		return request.Term >= f.Recovery.Term
	case *raft.InstallSnapshotRequest:
		return request.Term >= f.Recovery.Term
	}
	return false
}

// SenderHasRecoveryEntry reports whether the request proves that the sender's Raft log contains the recovery entry.
//
// If the request is inconclusive, retryAtIndex may name an earlier index: a request with that PrevLogEntry could settle the question.
// In all other cases, retryAtIndex is 0.
func (f *FormerMemberFilter) SenderHasRecoveryEntry(request *raft.AppendEntriesRequest) (hasEntry bool, retryAtIndex uint64) {
	prev := request.PrevLogEntry
	if prev < f.Recovery.Index {
		isRecoveryEntry := func(l *raft.Log) bool { return l.Index == f.Recovery.Index && l.Term == f.Recovery.Term }
		return slices.ContainsFunc(request.Entries, isRecoveryEntry), 0
	}
	if prev == f.Recovery.Index {
		return request.PrevLogTerm == f.Recovery.Term, 0
	}

	// PrevLogEntry is after the recovery entry. If this node has the same entry, both Raft logs match up to it.
	if last := f.Raft.LastIndex(); prev > last {
		return false, last
	}
	term, err := f.termAt(prev)
	if err != nil {
		return false, 0
	}
	if term != request.PrevLogTerm {
		return false, prev - 1
	}
	return true, 0
}

// termAt returns the term of this node's entry at index. The last applied entry may be missing from the Raft log, so the state is
// checked first.
func (f *FormerMemberFilter) termAt(index uint64) (uint64, error) {
	if applied, term := f.State.AppliedIndexAndTerm(); applied == index {
		return term, nil
	}

	var entry raft.Log
	err := f.Log.GetLog(index, &entry)
	return entry.Term, err
}

// splitBrainAdvice tells the operator how to choose between the two clusters. The program cannot choose, because the old majority
// may only have been partitioned, and not lost, when this node was recovered.
func (f *FormerMemberFilter) splitBrainAdvice() string {
	return fmt.Sprintf("the registry is split, and one side must be discarded. Block clients from the old side, and back up both sides. "+
		"Run dcann watch --registry URL --until-now --after %d against each side to list the writes that only that side has. "+
		"Keep the recovered side, unless it has no writes of its own and its new log never reached clients. "+
		"Stop the other side's nodes, empty them (dcann cluster reset --config FILE), start them, and join them to the side you kept. "+
		"Ask the signers of the discarded writes to repeat them, key recoveries first",
		f.Recovery.Position)
}

// warnOnce logs that a former member still runs, once for each name.
func (f *FormerMemberFilter) warnOnce(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.logged[name] {
		return
	}
	if f.logged == nil {
		f.logged = make(map[string]bool)
	}
	f.logged[name] = true

	what := fmt.Sprintf("node %s was left out when the registry of node %s was recovered, and still runs with its old data, "+
		"so its messages are ignored: %s. If it has rejoined and is the leader, this node was away for too long: empty this node",
		name, f.Name, f.splitBrainAdvice())
	f.Event(event.RegistrySplit, what, "member", name)
}

// The function reject denies a vote or pre-vote request, and responds to any other request with err.
func reject(rpc raft.RPC, err error) {
	switch request := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		rpc.Respond(&raft.AppendEntriesResponse{}, err)
	case *raft.RequestVoteRequest:
		rpc.Respond(&raft.RequestVoteResponse{Term: request.Term}, nil)
	case *raft.RequestPreVoteRequest:
		rpc.Respond(&raft.RequestPreVoteResponse{Term: request.Term}, nil)
	case *raft.InstallSnapshotRequest:
		refuseSnapshot(rpc, 0, err)
	default:
		rpc.Respond(&raft.TimeoutNowResponse{}, err)
	}
}
