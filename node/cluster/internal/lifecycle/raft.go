package lifecycle

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// LeaderPollInterval is how often a caller checks again while it waits for a leader or for a configuration change.
const LeaderPollInterval = 20 * time.Millisecond

// Raft is a handle to a raft.Raft that may not have started yet.
//
// The node's log, state machine and transport need the Raft instance, but raft.NewRaft needs them first, and already calls
// them before it returns. So they get this handle. Code that Raft itself calls must check Started before it uses the
// instance.
type Raft struct {
	*raft.Raft
	started chan struct{}

	reloading sync.Mutex
}

// NewRaft returns a handle without an instance.
func NewRaft() *Raft { return &Raft{started: make(chan struct{})} }

// Set stores the running instance and closes Started. It must be called only once.
func (r *Raft) Set(instance *raft.Raft) {
	r.Raft = instance
	close(r.started)
}

// Started is closed once the instance is set.
func (r *Raft) Started() <-chan struct{} { return r.started }

// HasStarted reports whether the instance is set.
func (r *Raft) HasStarted() bool { return isClosed(r.started) }

// IsLeader reports whether Raft is in the leader state. That alone does not allow a proposal: see LeaderTerm.
func (r *Raft) IsLeader() bool { return r.State() == raft.Leader }

// LeaderName returns the name of the leader that this node knows, or "".
func (r *Raft) LeaderName() string {
	_, id := r.LeaderWithID()
	return string(id)
}

// Members returns the latest Raft configuration that this node knows. It may not be committed yet.
func (r *Raft) Members() raft.Configuration { return r.GetConfiguration().Configuration() }

// Reconfigure changes some of Raft's settings. Unlike ReloadConfig, it cannot undo a concurrent change of the others.
func (r *Raft) Reconfigure(change func(*raft.ReloadableConfig)) error {
	r.reloading.Lock()
	defer r.reloading.Unlock()

	config := r.ReloadableConfig()
	change(&config)
	return r.ReloadConfig(config)
}

// NotAppended reports whether the error of a Raft future guarantees that the entry is not in the log and never will be.
// After any other error, the outcome is unknown.
func NotAppended(err error) bool {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrAbortedByRestore):
		return true
	}
	return false
}

// LeaderTerm is a period in which this node may propose: it leads, and has applied an entry of its own in this term. Only
// then does its state hold everything that earlier leaders committed.
//
// Compare LeaderTerms by pointer. A leader that stops proposing and resumes in the same Raft term gets a new one.
type LeaderTerm struct{ Term uint64 }

// Participation tells whether this node takes part in Raft yet. A starting node first asks the others whether its data are an
// older copy, with which it must not vote. Until then, Raft runs and the node serves stale reads, but it receives no Raft messages
// and does not stand for election. Participation is safe for concurrent use.
type Participation struct {
	once    sync.Once
	started chan struct{}
}

// NewParticipation returns the Participation of a node that does not take part yet.
func NewParticipation() *Participation { return &Participation{started: make(chan struct{})} }

// Start lets the node take part. Further calls do nothing.
func (p *Participation) Start() { p.once.Do(func() { close(p.started) }) }

// Started is closed by Start.
func (p *Participation) Started() <-chan struct{} { return p.started }

// HasStarted reports whether Start was called.
func (p *Participation) HasStarted() bool { return isClosed(p.started) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
