package transport

// This file has the methods of FilteringTransport for the messages that Raft sends.

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

var errMuted = errors.New("this leader is unhealthy, and has stopped sending Raft messages so that another node takes over")

// AppendEntries implements raft.Transport. It records in the ReplicationTracker whether the follower responded, for use by the
// health check. After an unhealthy leader has muted itself, AppendEntries sends nothing, so that the followers time out and elect
// another leader.
func (f *FilteringTransport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse,
) error {
	if f.Replication.IsTermMuted(request.Term) {
		return errMuted
	}
	stream := f.Replication.stream(id, request.Term)

	isHeartbeat := request.PrevLogEntry == 0 && len(request.Entries) == 0
	if isHeartbeat {
		err := f.Transport.AppendEntries(id, target, request, response)
		if err == nil {
			stream.heartbeats.Add(1)
		}
		return err
	}

	stream.inFlightSince.Store(new(time.Now()))
	err := f.Transport.AppendEntries(id, target, request, response)
	stream.lastErr.Set(withoutCodec(err))
	stream.backingOff.Store(err != nil || !response.Success)
	sentAt := stream.inFlightSince.Swap(nil)
	if err == nil {
		stream.unansweredSince.Store(nil)
		return nil
	}

	stream.unansweredSince.CompareAndSwap(nil, sentAt)
	f.waitUntilReachable(id, stream)
	return err
}

// waitUntilReachable waits until a follower responds to a heartbeat, or until this node stops replicating to it.
//
// Raft doubles its backoff after each failed append, up to 10 s. With this wait, a whole outage counts as one failure, and a
// follower that returns gets its entries at once.
func (f *FilteringTransport) waitUntilReachable(id raft.ServerID, stream *stream) {
	before := stream.heartbeats.Load()
	for stream.heartbeats.Load() == before {
		if !f.Life.Sleep(f.ElectionTimeout/5) || !f.replicatesTo(id, stream.term) {
			return
		}
	}
}

// replicatesTo reports whether this node still leads in the term, and the follower is still a member.
func (f *FilteringTransport) replicatesTo(id raft.ServerID, term uint64) bool {
	<-f.Raft.Started()
	stillLeader := f.Raft.IsLeader() && f.Raft.CurrentTerm() == term
	return stillLeader && startup.IsMember(f.Raft.Members(), string(id))
}

// TimeoutNow implements raft.Transport. It gives up after one election timeout, because Raft refuses writes until this call
// returns.
func (f *FilteringTransport) TimeoutNow(
	id raft.ServerID, target raft.ServerAddress, request *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse,
) error {
	// The goroutine may outlive this call, but ends at the transport's own timeout.
	result := make(chan error, 1)
	go func() { result <- f.Transport.TimeoutNow(id, target, request, new(raft.TimeoutNowResponse)) }()

	select {
	case err := <-result:
		return err
	case <-time.After(f.ElectionTimeout):
		return fmt.Errorf("node %s does not answer", id)
	}
}

// RequestVote implements raft.Transport. It requests no votes while BoundToTerm is true, which means that a validated entry is
// still pending. If this node were re-elected, Raft would append that entry in the new term, although another leader may have
// changed the state since the entry was validated.
func (f *FilteringTransport) RequestVote(
	id raft.ServerID, target raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse,
) error {
	if f.BoundToTerm() {
		return peerrpc.Unavailablef("node %s does not stand for election yet: a write of its last term has no outcome", f.Name)
	}
	return f.Transport.RequestVote(id, target, request, response)
}

// RequestPreVote implements raft.WithPreVote. Raft starts an election only after it has won a pre-vote, so an error here keeps
// this node from becoming a candidate. That is intended in two cases: the node has just started and its data are not verified
// yet, or it is unhealthy and should let healthier nodes go first.
func (f *FilteringTransport) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse,
) error {
	preVoter, ok := f.Transport.(raft.WithPreVote)
	if !ok {
		return fmt.Errorf("node %s does not support pre-vote requests", id)
	}

	if !f.Participation.HasStarted() {
		return peerrpc.Unavailablef("node %s does not stand for election yet: it first asks the other nodes how far its data reached",
			f.Name)
	}

	granted, err := f.EarlyElection.RequestPreVote(id, request.Term, func() (bool, error) {
		if err := f.Candidacy.CheckPreVote(); err != nil {
			return false, err
		}
		err := preVoter.RequestPreVote(id, target, request, response)
		return response.Granted, err
	})
	response.Granted = granted
	return err
}

// withoutCodec returns the network error inside an error of Raft's codec. errors.As cannot unwrap the codec's errors.
func withoutCodec(err error) error {
	if wrapper, ok := err.(interface{ Cause() error }); ok {
		return cmp.Or(wrapper.Cause(), err)
	}
	return err
}
