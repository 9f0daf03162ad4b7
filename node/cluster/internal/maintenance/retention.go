package maintenance

import (
	"sync"
	"time"
)

// Retention knows which Raft entries the receivers of snapshots still need. A receiver needs the log from its snapshot on, until it
// has caught up. Without these entries it would need another snapshot, and so on forever.
//
// Only the sender knows of a transfer, and another node may lead before it ends. So each node reports Own to its leader, whose
// replies bring the lowest index to all (Hear). An index of 0 means that nothing is needed. It is safe for concurrent use.
type Retention struct {
	Absence time.Duration            // how long a receiver may make no progress after its transfer
	Applied func() uint64            // the index that this node has applied
	Reached func(name string) uint64 // the index that a member is known to have applied

	mu          sync.Mutex
	receivers   map[string]*receiver
	lastApplied uint64             // at the previous call of update
	heard       map[string]hearsay // by the name of the node
}

// receiver is a member that is being sent a snapshot, or is catching up after one.
type receiver struct {
	index      uint64    // of the snapshot; a leader that has missed a reply sends the entries from there again
	reached    uint64    // the last entry that it has applied
	progressAt time.Time // when reached last rose, or the transfer ended; zero during the transfer
}

// hearsay is the index that another node has last named.
type hearsay struct {
	index uint64
	at    time.Time
}

const (
	minAbsence = 30 * time.Second // the least time for a receiver to open its snapshot
	maxHearsay = 10 * time.Second // how long another node's word counts; it outlasts an election
)

// BeginTransfer records that a member is being sent the snapshot at index. The caller must call end when that is over.
func (r *Retention) BeginTransfer(name string, index uint64) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.receivers == nil {
		r.receivers = make(map[string]*receiver)
	}
	added := &receiver{index: index}
	r.receivers[name] = added

	// A failed transfer counts too, since only its reply may be lost.
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		added.progressAt = time.Now()
	}
}

// update follows the receivers' progress, and forgets those that have caught up or are gone. The Routine calls it once a second.
func (r *Retention) update() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for name, receiver := range r.receivers {
		if receiver.progressAt.IsZero() {
			continue
		}

		reached := r.Reached(name)
		if reached > receiver.reached {
			receiver.reached = reached
			receiver.progressAt = time.Now()
		}

		caughtUp := reached >= max(receiver.index, r.lastApplied)
		if caughtUp || time.Since(receiver.progressAt) > max(r.Absence, minAbsence) {
			delete(r.receivers, name)
		}
	}
	r.lastApplied = r.Applied()
}

// Own returns the first entry that a receiver of this node's snapshots needs.
func (r *Retention) Own() (index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, receiver := range r.receivers {
		index = lowerNeed(index, receiver.index)
	}
	return index
}

// Hear records the first entry that is needed according to another node.
func (r *Retention) Hear(from string, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.heard == nil {
		r.heard = make(map[string]hearsay)
	}
	r.heard[from] = hearsay{index, time.Now()}
}

// Needed returns the first entry that any receiver needs.
func (r *Retention) Needed() uint64 {
	index := r.Own()

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, heard := range r.heard {
		if time.Since(heard.at) <= maxHearsay {
			index = lowerNeed(index, heard.index)
		}
	}
	return index
}

// heardLately reports whether Needed includes the word of any other node.
func (r *Retention) heardLately() bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, heard := range r.heard {
		if time.Since(heard.at) <= maxHearsay {
			return true
		}
	}
	return false
}

// lowerNeed returns the lower of two indexes, of which 0 stands for none.
func lowerNeed(a, b uint64) uint64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}
