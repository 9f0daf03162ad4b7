package transport

// This file has the methods of FilteringTransport that send and receive snapshots.
//
// Raft reads the whole snapshot in its main loop, even if it rejects the snapshot or cannot store it. Meanwhile the node can
// neither vote nor lead. A transfer can take hours and cannot be resumed, so a short stall alone does not abort the transfer. A
// stalled transfer is aborted early only if another message needs Raft's attention (see endsTransfer).

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
)

// offerInterval is how often a leader offers a snapshot again after the follower declined it.
const offerInterval = time.Second

var errReceiving = errors.New("this node is receiving a snapshot")

// InstallSnapshot implements raft.Transport. It sends nothing to a follower that is down, or has no room for the snapshot.
func (f *FilteringTransport) InstallSnapshot(
	id raft.ServerID, target raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	if err := f.OfferSnapshot(string(id), request.Size); err != nil {
		what := fmt.Sprintf("node %s needs a copy of the state, and cannot take it: %v", id, err)
		f.Event(event.SnapshotNotSent, what, "member", id, "error", err)
		if snapshot, ok := data.(io.Closer); ok {
			_ = snapshot.Close() // release the snapshot's hard links, because they keep old SSTables on disk
		}
		f.waitForRoom(id, request)
		return err
	}

	end := f.BeginTransfer(string(id), request.LastLogIndex)
	defer end()
	return f.Transport.InstallSnapshot(id, target, request, response, data)
}

// waitForRoom waits until a follower has room for the snapshot, or until this node stops replicating to it. Without this wait,
// Raft would create a new snapshot for each retry.
func (f *FilteringTransport) waitForRoom(id raft.ServerID, request *raft.InstallSnapshotRequest) {
	for f.Life.Sleep(offerInterval) && f.replicatesTo(id, request.Term) {
		if f.OfferSnapshot(string(id), request.Size) == nil {
			return
		}
	}
}

// snapshotReader wraps an incoming snapshot stream, and measures how long the current Read has blocked. It ignores the time
// between reads: if this node's own disk is slow, a new transfer would not help.
type snapshotReader struct {
	source       io.Reader
	readingSince atomic.Pointer[time.Time] // nil between reads
}

func (s *snapshotReader) Read(p []byte) (int, error) {
	s.readingSince.Store(new(time.Now()))
	defer s.readingSince.Store(nil)
	return s.source.Read(p)
}

func (s *snapshotReader) silence() time.Duration {
	since := s.readingSince.Load()
	if since == nil {
		return 0
	}
	return time.Since(*since)
}

// receiveSnapshot delivers a snapshot to Raft, and rejects other messages until Raft has finished with the snapshot. If one of
// those messages justifies aborting a stalled transfer, receiveSnapshot aborts the transfer and returns the message unanswered.
func (f *FilteringTransport) receiveSnapshot(rpc raft.RPC, request *raft.InstallSnapshotRequest) (next *raft.RPC) {
	stream := &snapshotReader{source: rpc.Reader}
	done := make(chan raft.RPCResponse, 1)
	f.deliver(raft.RPC{Command: request, Reader: stream, RespChan: done})

	f.receiving.Store(true)
	defer f.receiving.Store(false)
	ticker := time.Tick(f.ElectionTimeout / 2)

	incoming := f.Transport.Consumer()
	maxSilence := peerrpc.SnapshotStallTimeout
	for {
		select {
		case response := <-done:
			rpc.Respond(response.Response, response.Error)
			f.followSnapshotSender(request)
			return next
		case other := <-incoming:
			if f.endsTransfer(other, request, stream) {
				next = &other
				incoming = nil
				maxSilence = f.ElectionTimeout / 2
			} else {
				other.Respond(nil, errReceiving)
			}
		case <-ticker:
		case <-f.Life.Closing():
			rpc.Respond(nil, lifecycle.ErrClosing)
			return next
		}

		if stream.silence() >= maxSilence {
			f.interruptSnapshot()
		}
	}
}

// endsTransfer reports whether rpc is a reason to abort a snapshot transfer: either the sender has given up on that transfer, or
// waiting for it would delay an election.
func (f *FilteringTransport) endsTransfer(rpc raft.RPC, transfer *raft.InstallSnapshotRequest, stream *snapshotReader) bool {
	stalled := stream.silence() >= f.ElectionTimeout/2

	switch request := rpc.Command.(type) {
	case *raft.InstallSnapshotRequest:
		return true // a leader has started a new transfer
	case *raft.AppendEntriesRequest:
		return stalled && request.Term == transfer.Term // an append in the same term means that the sender has given up
	case *raft.RequestPreVoteRequest, *raft.RequestVoteRequest:
		// A node that still hears from its leader would deny the vote anyway, so the transfer may continue. Nonvoters get no vote
		// requests.
		return stalled && time.Since(f.Raft.LastContact()) >= f.ElectionTimeout/2
	}
	return false
}

// interruptSnapshot breaks the connection of a stalled snapshot, which makes the blocked Read fail.
func (f *FilteringTransport) interruptSnapshot() {
	if links, ok := f.Links.(peerrpc.RaftReceiveInterrupter); ok {
		f.Event(event.SnapshotStalled, "the transfer of the state to this node has stalled: the state will be sent again")
		links.Interrupt()
	}
}

// followSnapshotSender delivers a synthetic heartbeat to a candidate that has received a snapshot. The heartbeat makes the
// candidate a follower.
//
// In Raft v1.7.3, such a candidate records the sender as its leader, but stays a candidate. Only a follower ever forgets its
// leader. Without the heartbeat, this node would refuse all votes forever if the sender failed before its next message.
func (f *FilteringTransport) followSnapshotSender(request *raft.InstallSnapshotRequest) {
	if f.Raft.State() != raft.Candidate || f.Raft.LeaderName() == "" {
		return
	}
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: request.RPCHeader, Term: request.Term}
	f.deliver(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
}

// refuseSnapshot rejects an InstallSnapshot request in a background goroutine. It drains the stream first, because the transport
// would otherwise parse the rest of the snapshot as the next message. Closing the transport ends the goroutine.
func refuseSnapshot(rpc raft.RPC, term uint64, err error) {
	go func() {
		_, _ = io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(&raft.InstallSnapshotResponse{Term: term}, err)
	}()
}
