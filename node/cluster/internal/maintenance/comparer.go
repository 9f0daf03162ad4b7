package maintenance

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

// StateMismatchNotice tells a node that its state at Index differs from the majority's. It is sent as peerrpc.MethodStateDiffers.
type StateMismatchNotice struct {
	Index uint64 `cbor:"1,keyasint"`
	Hash  string `cbor:"2,keyasint"` // the majority's state hash
}

// StateComparer checks that all members have the same state, by comparing their state hashes at one Raft index. Without this
// check, a node with a diverged state would serve wrong data unnoticed.
//
// The leader compares periodically (this file) and on an operator's request (check.go). StateComparer is safe for concurrent use.
type StateComparer struct {
	Name     string        // this node's name
	Interval time.Duration // time between periodic comparisons
	Event    event.Reporter

	Life       *lifecycle.Lifetime
	Raft       Raft
	Others     PeerCaller
	Leader     LeadershipView
	Hasher     *StateHasher
	Quarantine *Quarantine

	mu      sync.Mutex
	differs map[string]bool // by member name: whether the member's state differed in the last comparison
}

// Run compares the states once per Interval while this node leads. It returns when the node closes.
func (c *StateComparer) Run() {
	c.Life.RepeatUntilClosing(c.Interval, func() {
		if c.Leader.Leading() != nil {
			c.CompareStatesOnce(c.Life.Context())
		}
	})
}

// CompareStatesOnce compares the states of all members at the index that this node has applied.
//
// A node that differs from a majority of the voters is wrong, and is stopped, even if it is the leader. If no majority agrees, as
// when the two nodes of a cluster differ, the right state is unknown. Then all nodes keep running, and the difference is logged.
func (c *StateComparer) CompareStatesOnce(ctx context.Context) {
	index := c.Hasher.applied()
	members := c.Raft.Members().Servers
	results := c.collectHashes(ctx, members, StateHashRequest{Index: index})

	reference, byMajority := referenceHash(members, results, c.Name)
	if reference == "" {
		return // this node's own hash at that index has been discarded
	}

	for _, result := range results {
		if result.Hash == "" {
			continue // the member did not respond, so keep its previous result
		}

		differs := result.Hash != reference
		differedBefore := c.swapDiffers(result.Name, differs)
		if differs && !differedBefore {
			c.logDifference(result.Name, index, byMajority)
		}
		if differs && byMajority {
			c.stopMember(ctx, result.Name, StateMismatchNotice{Index: index, Hash: reference})
		}
	}
}

// referenceHash returns the hash against which the members are compared. That is the hash that a majority of the voters shares.
// If there is no such majority, it is the leader's hash. results[i] belongs to members[i].
func referenceHash(members []raft.Server, results []wire.NodeCheck, leader string) (hash string, byMajority bool) {
	voters := 0
	votes := make(map[string]int)
	for i, member := range members {
		if member.Suffrage == raft.Voter {
			voters++
			votes[results[i].Hash]++
		}
	}

	for hash, count := range votes {
		if hash != "" && count > voters/2 {
			return hash, true
		}
	}

	// A leader that has just been removed is not in members. Use the first member's hash in that case.
	leaderIndex := slices.IndexFunc(members, func(s raft.Server) bool { return s.ID == raft.ServerID(leader) })
	return results[max(leaderIndex, 0)].Hash, false
}

func (c *StateComparer) logDifference(name string, index uint64, byMajority bool) {
	if byMajority {
		what := fmt.Sprintf("the state of node %s differs from that of the majority as of entry %d: it is told to stop",
			name, index)
		c.Event(event.StateMismatch, what, "members", name, "index", index)
		return
	}
	what := fmt.Sprintf("the states of nodes %s and %s differ as of entry %d, and no majority of the voters agrees on one: "+
		"dcann cluster check --config FILE --full finds rows that are damaged; "+
		"stop the node that is wrong, empty it (dcann cluster reset --config FILE), and start it again", c.Name, name, index)
	c.Event(event.StateMismatch, what, "members", c.Name+","+name, "index", index)
}

// stopMember tells a member that its state is wrong. If the call fails, the next comparison repeats the call.
func (c *StateComparer) stopMember(ctx context.Context, name string, request StateMismatchNotice) {
	if name == c.Name {
		c.HandleStateMismatch(name, request)
		return
	}
	_ = c.Others.Call(ctx, name, peerrpc.MethodStateDiffers, request, &peerrpc.EmptyMessage{})
}

// HandleStateMismatch stops this node and keeps it from restarting on this state. It does so only if the request comes from the
// current leader, and this node's hash really differs from the one in the request.
func (c *StateComparer) HandleStateMismatch(fromNode string, request StateMismatchNotice) {
	hash, known := c.Hasher.hashAt(request.Index)
	if fromNode != c.Raft.LeaderName() || !known || hash == request.Hash {
		return
	}
	c.Quarantine.StopAndBlockRestart(fmt.Errorf("the state of node %s differs from that of the majority as of entry %d: %s",
		c.Name, request.Index, state.RootMismatchAdvice+". To empty it, run dcann cluster reset --config FILE"))
}

// HasStateMismatch reports whether the member's state differed in its last periodic comparison.
func (c *StateComparer) HasStateMismatch(nodeName string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.differs[nodeName]
}

// swapDiffers records whether a member's state differs, and returns the previous value.
func (c *StateComparer) swapDiffers(name string, differs bool) (previous bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.differs == nil {
		c.differs = make(map[string]bool)
	}
	previous = c.differs[name]
	c.differs[name] = differs
	return previous
}
