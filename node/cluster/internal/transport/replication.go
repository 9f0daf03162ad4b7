package transport

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/startup"
)

// ReplicationTracker tracks whether each follower receives the entries that this node sends as the leader.
// FilteringTransport.AppendEntries supplies the results. An unhealthy leader also uses the tracker to mute itself. The tracker is
// safe for concurrent use.
type ReplicationTracker struct {
	Name            string // this node's name
	ElectionTimeout time.Duration
	StallTimeout    time.Duration // replication has a fault if entries go unacknowledged for this long
	Raft            Raft

	mutedTerm atomic.Uint64
	fault     lifecycle.LastError

	mu      sync.Mutex
	streams map[raft.ServerID]*stream
}

// A stream holds the state of replication to one follower in one term.
type stream struct {
	term            uint64
	heartbeats      atomic.Uint64             // number of heartbeats that the follower has acknowledged
	backingOff      atomic.Bool               // the last append was lost or rejected, so Raft delays the next append
	inFlightSince   atomic.Pointer[time.Time] // nil if no append is in flight
	unansweredSince atomic.Pointer[time.Time] // nil if the last append got a response
	lastErr         lifecycle.LastError       // result of the last append
}

// The method stream returns the state of replication to a follower in a term. For an outdated term it returns a throwaway value.
func (r *ReplicationTracker) stream(id raft.ServerID, term uint64) *stream {
	r.mu.Lock()
	defer r.mu.Unlock()

	current := r.streams[id]
	if current != nil && current.term == term {
		return current
	}

	created := &stream{term: term}
	if r.streams == nil {
		r.streams = make(map[raft.ServerID]*stream)
	}
	if current == nil || current.term < term {
		r.streams[id] = created
	}
	return created
}

// CanSendEntryNow reports whether Raft could send an entry to the follower without delay. If the result is false, a leadership transfer
// to that follower would block, and a second transfer would hang.
func (r *ReplicationTracker) CanSendEntryNow(followerName string, term uint64) bool {
	s := r.stream(raft.ServerID(followerName), term)
	inFlightSince := s.inFlightSince.Load()
	if s.backingOff.Load() {
		return false
	}
	return inFlightSince == nil || time.Since(*inFlightSince) < r.ElectionTimeout
}

// MuteTerm drops all heartbeats and entries that this node sends in the term, so that the others elect a new leader.
func (r *ReplicationTracker) MuteTerm(term uint64) { r.mutedTerm.Store(term) }

// IsTermMuted reports whether MuteTerm was called for the term.
func (r *ReplicationTracker) IsTermMuted(term uint64) bool { return r.mutedTerm.Load() == term }

// Fault returns the result of the last CheckForStall.
func (r *ReplicationTracker) Fault() error { return r.fault.Get() }

// CheckForStall records a fault if this node leads, and its entries have failed to reach a majority for StallTimeout. Heartbeats and
// pings can succeed meanwhile, for example on a link that drops only large packets.
func (r *ReplicationTracker) CheckForStall() { r.fault.Set(r.check()) }

func (r *ReplicationTracker) check() error {
	if !r.Raft.IsLeader() {
		return nil
	}

	voters := startup.VoterNames(r.Raft.Members())
	term := r.Raft.CurrentTerm()
	var stalled errtext.ErrorList
	for _, name := range voters {
		s := r.stream(raft.ServerID(name), term)
		since := s.unansweredSince.Load()
		if since != nil && time.Since(*since) > r.StallTimeout {
			stalled.Add(name, s.lastErr.Get())
		}
	}

	if tolerated := (len(voters) - 1) / 2; stalled.Len() <= tolerated {
		return nil
	}
	return fmt.Errorf("node %s gets no response to its Raft entries: check the MTU of the network between the nodes, "+
		"and the disks of the voters %w", r.Name, stalled.Err())
}
