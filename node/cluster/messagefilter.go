package cluster

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
)

// messageFilter is the transport that Raft uses. It checks incoming messages before Raft receives them.
type messageFilter struct {
	raft.Transport
	*core
	participation *participation
	candidacy     *candidacy
	replication   *replication
	accepted      chan raft.RPC
	// refuse answers a message that Raft must not receive, and returns true. nil: Raft may receive all.
	refuse func(raft.RPC) bool
}

// filterMessages wraps the transport with a filter for messages Raft must not receive.
func filterMessages(n *core, trans raft.Transport, p *participation, c *candidacy, r *replication) (*messageFilter, error) {
	h := &messageFilter{Transport: trans, core: n, participation: p, candidacy: c, replication: r, accepted: make(chan raft.RPC)}
	w, err := newFormerMembersFilter(n)
	if w != nil {
		h.refuse = w.refuse
	}
	return h, err
}

// forward passes incoming messages to Raft, from when this node takes part in Raft until it closes.
func (f *messageFilter) forward() {
	if !f.waitForParticipation() {
		return
	}
	for {
		select {
		case rpc := <-f.Transport.Consumer():
			if rpc.Reader != nil {
				rpc.Reader = watchState(f.core, rpc.Reader)
			}
			if f.passes(rpc) {
				f.deliver(rpc)
				f.followSender(rpc)
			}
		case <-f.quit:
			return
		}
	}
}

// followSender gives Raft a heartbeat from the sender of a state, since only a leader sends one.
//
// In Raft v1.7.3 a candidate takes the sender for its leader, and stays a candidate. Only a follower ever gives
// a leader up. If the sender fails before its next message, this node would refuse its vote for ever.
func (f *messageFilter) followSender(rpc raft.RPC) {
	if q, ok := rpc.Command.(*raft.InstallSnapshotRequest); ok {
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: q.RPCHeader, Term: q.Term}
		f.deliver(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
	}
}

// waitForParticipation waits until this node takes part in Raft. It returns false if the node closes first.
func (f *messageFilter) waitForParticipation() bool {
	select {
	case <-f.participation.begun:
		return true
	case <-f.quit:
		return false
	}
}

// deliver waits until Raft's main loop takes rpc. The sender waits for the answer meanwhile.
func (f *messageFilter) deliver(rpc raft.RPC) {
	select {
	case f.accepted <- rpc:
	case <-f.quit:
		rpc.Respond(nil, errClosing)
	}
}

// passes reports whether Raft may receive rpc. If not, rpc has been answered.
//
// Raft v1.7.3 trusts the leader's commit index up to the end of its own log. By the Raft paper, a follower
// may trust it only up to the last entry that the same message proves to be the leader's too. Later entries
// in the log may come from a deposed leader and exist nowhere else. Raft v1.7.3 would apply them, although
// they were never committed. So passes lowers the commit index to the last proven entry.
//
// Each message names the entry before those that it brings, and the follower compares that entry with its
// own. Raft v1.7.3 looks for it only in the log (hashicorp/raft#205). If the log begins right behind the
// state, Raft refuses the message, and the leader sends its state, again and again. So passes compares the
// last entry that the state holds, and tells Raft that there is nothing left to compare.
func (f *messageFilter) passes(rpc raft.RPC) bool {
	if f.refuse != nil && f.refuse(rpc) || f.candidacy.refuses(rpc) {
		return false
	}
	// Raft would refuse it too, but read it in its main loop first.
	if q, ok := rpc.Command.(*raft.InstallSnapshotRequest); ok && q.Term < f.raft.CurrentTerm() {
		refuseState(rpc, f.raft.CurrentTerm(), nil)
		return false
	}
	if q, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
		q.LeaderCommitIndex = min(q.LeaderCommitIndex, q.PrevLogEntry+uint64(len(q.Entries)))
		if index, term := f.data.State.Applied(); q.PrevLogEntry == index && q.PrevLogTerm == term {
			q.PrevLogEntry = 0
			q.PrevLogTerm = 0
		}
	}
	return true
}

// refuseState answers the sender of a state. It reads the stream to its end first, or Raft would take the rest for
// the next message. Closing the transport ends that.
func refuseState(rpc raft.RPC, term uint64, err error) {
	go func() {
		_, _ = io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(&raft.InstallSnapshotResponse{Term: term}, err)
	}()
}

// Consumer implements raft.Transport.
func (f *messageFilter) Consumer() <-chan raft.RPC { return f.accepted }

// SetHeartbeatHandler implements raft.Transport.
//
// Raft v1.7.3 handles heartbeats outside its main loop, by handle, so that a follower hears its leader while
// it writes. But handle also accepts a newer term at once, and so deposes a leader or a candidate in the
// middle of other work. Then an entry gets a term in which another node leads, a vote counts in a term for
// which it was not given, or an earlier term overwrites a newer one (hashicorp/raft#695). So handle only gets
// messages of the leader that this node already follows. All others wait for the main loop.
func (f *messageFilter) SetHeartbeatHandler(handle func(raft.RPC)) {
	f.Transport.SetHeartbeatHandler(func(rpc raft.RPC) {
		switch {
		case !f.waitForParticipation():
			rpc.Respond(nil, errClosing)
		case !f.passes(rpc):
		case f.changesNothing(rpc):
			handle(rpc)
		default:
			f.deliver(rpc)
		}
	})
}

// changesNothing reports whether this node is a follower and rpc comes from the leader of its term. Handling
// rpc then changes neither term nor role.
func (f *messageFilter) changesNothing(rpc raft.RPC) bool {
	q, ok := rpc.Command.(*raft.AppendEntriesRequest)
	return ok && f.raft.State() == raft.Follower && f.raft.CurrentTerm() == q.Term
}

// RequestPreVote implements raft.WithPreVote. It fails as long as this node does not take part in Raft, or
// is held back as sick, so that the node does not stand for election.
func (f *messageFilter) RequestPreVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	t, ok := f.Transport.(raft.WithPreVote)
	if !ok {
		return fmt.Errorf("node %s does not support pre-vote requests", id)
	}
	if !f.participation.started() {
		return calls.Unavailable("node %s does not stand for election yet: it asks the others first how far its data reached", f.cfg.Name)
	}
	if err := f.candidacy.mayStand(); err != nil {
		return err
	}
	return t.RequestPreVote(id, target, q, a)
}

// Close implements raft.WithClose.
func (f *messageFilter) Close() error {
	if t, ok := f.Transport.(raft.WithClose); ok {
		return t.Close()
	}
	return nil
}
