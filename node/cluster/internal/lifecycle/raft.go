package lifecycle

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// LeaderPollInterval is the polling interval for callers that wait for a leader or for a configuration change.
const LeaderPollInterval = 20 * time.Millisecond

// Raft is a handle to a raft.Raft that may not have started yet.
//
// The node's Raft log, state machine and transport need the Raft instance, but raft.NewRaft takes them as arguments and calls
// them before it returns. This handle breaks that cycle. Code that is called by Raft must check HasStarted before using the
// instance.
type Raft struct {
	*raft.Raft
	started chan struct{}

	reloading sync.Mutex
}

// NewRaftHandle returns a handle without an instance.
func NewRaftHandle() *Raft { return &Raft{started: make(chan struct{})} }

// SetInstance stores the running instance and closes the Started channel. It must be called only once.
func (r *Raft) SetInstance(instance *raft.Raft) {
	r.Raft = instance
	close(r.started)
}

// Started returns a channel that is closed once SetInstance has been called.
func (r *Raft) Started() <-chan struct{} { return r.started }

func (r *Raft) HasStarted() bool { return isClosed(r.started) }

// IsLeader reports whether Raft is in the leader state. That alone does not allow a proposal: see LeaderTerm.
func (r *Raft) IsLeader() bool { return r.State() == raft.Leader }

// LeaderName returns the name of the current leader, or "" if this node knows of none.
func (r *Raft) LeaderName() string {
	_, id := r.LeaderWithID()
	return string(id)
}

// Members returns this node's latest Raft configuration, which may not be committed yet.
func (r *Raft) Members() raft.Configuration { return r.GetConfiguration().Configuration() }

// Reconfigure applies the callback to Raft's reloadable settings under a lock, so that concurrent changes are not lost.
func (r *Raft) Reconfigure(editConfig func(*raft.ReloadableConfig)) error {
	r.reloading.Lock()
	defer r.reloading.Unlock()

	config := r.ReloadableConfig()
	editConfig(&config)
	return r.ReloadConfig(config)
}

// IsRejectedBeforeAppend reports whether the error of a Raft future guarantees that the entry is not in the Raft log and never
// will be. After any other error, the outcome is unknown.
func IsRejectedBeforeAppend(err error) bool {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrAbortedByRestore):
		return true
	}
	return false
}

// LeaderTerm is a period in which this node may propose entries: it is the leader, and has applied an entry of its current term.
// Only then does its state hold everything that earlier leaders committed.
//
// Compare LeaderTerms by pointer. A leader that stops proposing and resumes in the same Raft term gets a new LeaderTerm.
type LeaderTerm struct{ Term uint64 }

// RaftParticipation tracks whether this node takes part in Raft yet. A node must not vote with an old copy of its data, so a
// starting node first checks its data with its peers. Until that check passes, Raft runs and the node serves stale reads, but the
// node receives no Raft messages and does not campaign. RaftParticipation is safe for concurrent use.
type RaftParticipation struct {
	once    sync.Once
	started chan struct{}
}

func NewRaftParticipation() *RaftParticipation {
	return &RaftParticipation{started: make(chan struct{})}
}

// Start lets the node take part in Raft. Further calls do nothing.
func (p *RaftParticipation) Start() { p.once.Do(func() { close(p.started) }) }

// Started returns a channel that is closed when Start is called.
func (p *RaftParticipation) Started() <-chan struct{} { return p.started }

func (p *RaftParticipation) HasStarted() bool { return isClosed(p.started) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
