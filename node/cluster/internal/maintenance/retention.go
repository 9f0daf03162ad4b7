package maintenance

import (
	"sync"
	"time"
)

// RaftLogRetention tracks which Raft entries must be kept for members that are receiving a snapshot. Until it has caught up, a
// receiver needs all entries from its snapshot's index on. Without those entries, the receiver would need one snapshot after
// another.
//
// Only the snapshot's sender knows that a snapshot is being sent, and leadership may change before the snapshot has arrived. Each
// node therefore reports its LowestIndexNeededLocally to the leader. In its replies, the leader sends the lowest of these indexes
// to all nodes (RecordIndexNeededByPeer). An index of 0 means that no entries are needed. RaftLogRetention is safe for concurrent
// use.
type RaftLogRetention struct {
	ProgressTimeout time.Duration            // how long a receiver may make no progress once its snapshot has been sent
	Applied         func() uint64            // returns this node's applied index
	MemberApplied   func(name string) uint64 // returns a member's last known applied index

	mu          sync.Mutex
	receivers   map[string]*receiver
	lastApplied uint64               // this node's applied index at the previous call of the update method
	peerIndexes map[string]peerIndex // by node name
}

// A receiver is a member that is being sent a snapshot, or is catching up after one.
type receiver struct {
	// The field "index" is the snapshot's Raft index. The entries from this index on are kept, because the leader resends them if
	// a reply is lost.
	index   uint64
	reached uint64 // the receiver's applied index
	// progressAt is when the receiver last advanced, or when the transfer ended. It is zero during the transfer.
	progressAt time.Time
}

// peerIndex is the lowest Raft index that another node last reported as needed.
type peerIndex struct {
	index uint64
	at    time.Time
}

const (
	minProgressTimeout = 30 * time.Second // minimum time that a receiver gets to open its snapshot
	// peerIndexTTL is how long another node's report stays valid. It is longer than an election takes.
	peerIndexTTL = 10 * time.Second
)

// BeginSnapshotTransfer records that the snapshot at the given index is being sent to a member. The caller must call the returned
// function when the transfer is over.
func (r *RaftLogRetention) BeginSnapshotTransfer(toNode string, snapshotIndex uint64) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.receivers == nil {
		r.receivers = make(map[string]*receiver)
	}
	added := &receiver{index: snapshotIndex}
	r.receivers[toNode] = added

	// Keep the entries even if the transfer failed. The snapshot may have arrived, and only the reply may have been lost.
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		added.progressAt = time.Now()
	}
}

// The method update tracks the receivers' progress, and drops those that have caught up or stalled. PeriodicTasks calls it once a
// second.
func (r *RaftLogRetention) update() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for name, receiver := range r.receivers {
		if receiver.progressAt.IsZero() {
			continue
		}

		reached := r.MemberApplied(name)
		if reached > receiver.reached {
			receiver.reached = reached
			receiver.progressAt = time.Now()
		}

		caughtUp := reached >= max(receiver.index, r.lastApplied)
		if caughtUp || time.Since(receiver.progressAt) > max(r.ProgressTimeout, minProgressTimeout) {
			delete(r.receivers, name)
		}
	}
	r.lastApplied = r.Applied()
}

// LowestIndexNeededLocally returns the lowest Raft index that a receiver of this node's snapshots still needs, or 0 if there is none.
func (r *RaftLogRetention) LowestIndexNeededLocally() (index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, receiver := range r.receivers {
		index = minNonZero(index, receiver.index)
	}
	return index
}

// RecordIndexNeededByPeer records the lowest Raft index that must be kept, as reported by the named node.
func (r *RaftLogRetention) RecordIndexNeededByPeer(peerName string, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.peerIndexes == nil {
		r.peerIndexes = make(map[string]peerIndex)
	}
	r.peerIndexes[peerName] = peerIndex{index, time.Now()}
}

// LowestIndexNeededInCluster returns the lowest Raft index that any snapshot receiver in the cluster still needs, or 0 if there
// is none.
func (r *RaftLogRetention) LowestIndexNeededInCluster() uint64 {
	index := r.LowestIndexNeededLocally()

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, heard := range r.peerIndexes {
		if time.Since(heard.at) <= peerIndexTTL {
			index = minNonZero(index, heard.index)
		}
	}
	return index
}

// hasRecentPeerIndex reports whether any other node has reported its lowest needed index within peerIndexTTL.
func (r *RaftLogRetention) hasRecentPeerIndex() bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, heard := range r.peerIndexes {
		if time.Since(heard.at) <= peerIndexTTL {
			return true
		}
	}
	return false
}

// minNonZero returns the lower of two indexes, ignoring an index of 0.
func minNonZero(a, b uint64) uint64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}
