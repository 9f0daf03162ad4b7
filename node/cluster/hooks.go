package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
)

// snapshotReplyDelay is the time that Raft's transport gets to send the reply to an InstallSnapshot request.
const snapshotReplyDelay = 100 * time.Millisecond

// storageHooks implements raftlog.OwnerNode and fsm.Node, the callbacks from the Raft log and the state machine into the Cluster. Raft
// uses the log and the state machine during its startup, so the hooks must work before c.raft has started.
type storageHooks struct{ c *Cluster }

func (h storageHooks) DurableIndex() (uint64, error) { return h.c.data.State.DurableIndex() }

// Committed implements raftlog.OwnerNode. It returns the higher of the applied index and Raft's commit index, because the commit
// index is 0 right after a start.
func (h storageHooks) Committed() uint64 {
	applied := h.c.machine.AppliedIndex()
	if !h.c.raft.HasStarted() {
		return applied
	}
	return max(applied, h.c.raft.CommitIndex())
}

// HeldByState implements raftlog.OwnerNode. It returns the last index that the state covers, and whether Raft is running. After a
// snapshot is installed, the state machine reports its old index until the node is reopened. The method therefore uses Raft's
// applied index if that is higher.
func (h storageHooks) HeldByState() (index uint64, running bool) {
	if !h.c.raft.HasStarted() {
		return h.c.machine.AppliedIndex(), false
	}
	return max(h.c.raft.AppliedIndex(), h.c.machine.AppliedIndex()), true
}

func (h storageHooks) Term() (uint64, error) {
	return h.c.data.Log.GetUint64(raftlog.CurrentTermStoreKey)
}

// Fail implements fsm.Node. If the cause is a damaged state file, the node fails with an error that names the file.
func (h storageHooks) Fail(why error) {
	if h.c.raft.HasStarted() {
		if failed := h.c.quarantine.StopIfStateIsDamaged(); failed {
			return
		}
	}
	h.c.life.Fail(why)
}

// Replaced implements fsm.Node. It is called when a snapshot from the leader has been installed.
func (h storageHooks) Replaced() { h.c.life.Go(h.stopAfterReply) }

// stopAfterReply stops the node with fsm.ErrStateReplaced, so that the node's owner reopens the node on the installed snapshot.
//
// Before stopping the node, it lets Raft reply to the leader. Without the reply, the leader would keep sending the snapshot. This
// node would stop each time, and never catch up.
func (h storageHooks) stopAfterReply() {
	life := h.c.life
	defer life.Fail(fsm.ErrStateReplaced)

	select {
	case <-h.c.raft.Started(): // a snapshot can arrive while Raft is starting
	case <-life.Closing():
		return
	}

	// Raft's main loop answers VerifyLeader only after it has finished the installation.
	err := life.AwaitFuture(context.Background(), h.c.raft.VerifyLeader())
	if err != raft.ErrRaftShutdown {
		life.Sleep(snapshotReplyDelay)
	}
}
