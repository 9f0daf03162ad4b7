package cluster

import (
	"context"
	"encoding/hex"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// differsRequest tells a node that its state at Index differs from that of a majority of the voters.
type differsRequest struct {
	Index uint64 `cbor:"1,keyasint"`
	Hash  string `cbor:"2,keyasint"` // of the majority's state
}

// compareStates makes the leader compare the states of all members from time to time (DESIGN 9, rule 8).
// Otherwise nobody would notice a follower that answers wrongly.
func (x *comparison) compareStates() {
	ctx, cancel := x.untilQuit()
	defer cancel()
	x.repeat(x.cfg.CompareEvery, func() {
		if x.leadership.leading() != nil {
			x.compareOnce(ctx)
		}
	})
}

// compareOnce compares the states of all members at the index that this node has applied. A node whose state
// differs from a majority's is wrong and ends, the leader included. Without a majority for one state, as
// between two nodes, nobody can tell which is wrong. Then all go on, and the operator is told.
func (x *comparison) compareOnce(ctx context.Context) {
	index, _ := x.data.State.Applied()
	servers := x.members().Servers
	checks := make([]wire.NodeCheck, len(servers))
	var asked sync.WaitGroup
	for i, s := range servers {
		asked.Go(func() { checks[i] = x.checkOne(ctx, s, hashRequest{Index: index}) })
	}
	asked.Wait()
	right, agreed := majorityHash(servers, checks)
	if !agreed {
		right = checks[indexOfMember(servers, x.cfg.Name)].Hash
	}
	if right == "" {
		return // this node no longer knows its hash at that index
	}
	for i, n := range checks {
		if n.Hash == "" {
			continue // no answer: the result of the last comparison stays
		}
		if news := x.differing.note(n.Name, n.Hash != right); news && !agreed {
			x.cfg.OnChange(fmt.Sprintf("the states of nodes %s and %s differ as of entry %d, and no majority of the voters agrees on one: dcann cluster check --config FILE --full finds rows that are damaged; stop the node that is wrong, empty its data directory, and start it again", x.cfg.Name, n.Name, index))
		} else if news {
			x.cfg.OnChange(fmt.Sprintf("the state of node %s differs from that of the majority as of entry %d: it is told to stop", n.Name, index))
		}
		if !agreed || n.Hash == right {
			continue
		}
		q := differsRequest{Index: index, Hash: right}
		if n.Name == x.cfg.Name {
			_, _ = x.onDiffers(n.Name, q)
		} else {
			// A node that does not answer is told again after the next comparison.
			_ = x.others.Call(ctx, string(servers[i].ID), calls.MethodDiffers, q, &calls.None{})
		}
	}
}

func indexOfMember(servers []raft.Server, name string) int {
	for i, s := range servers {
		if s.ID == raft.ServerID(name) {
			return i
		}
	}
	return 0
}

// majorityHash returns the hash that more than half of all voters have, if there is one.
func majorityHash(servers []raft.Server, checks []wire.NodeCheck) (hash string, found bool) {
	voters := 0
	have := make(map[string]int)
	for i, s := range servers {
		if s.Suffrage == raft.Voter {
			voters++
			have[checks[i].Hash]++
		}
	}
	delete(have, "")
	for hash, n := range have {
		if n > voters/2 {
			return hash, true
		}
	}
	return "", false
}

// onDiffers ends this node if its leader says that a majority has another hash than this node at an index,
// and this node does have another.
func (x *comparison) onDiffers(from string, q differsRequest) (calls.None, error) {
	hash, known := x.data.State.HashAt(q.Index)
	if from != x.leader() || !known || hexOf(hash) == q.Hash {
		return calls.None{}, nil
	}
	x.upkeep.endUnfit(fmt.Errorf("the state of node %s differs from that of the majority as of entry %d: %s", x.cfg.Name, q.Index, state.IfRootDiffers))
	return calls.None{}, nil
}

// differing holds the members whose states differed when they were last compared. Safe for concurrent use.
type differing struct {
	mu    sync.Mutex
	names map[string]bool
}

// note stores the result for one member, and reports whether it is news that its state differs.
func (d *differing) note(name string, differs bool) (news bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.names == nil {
		d.names = make(map[string]bool)
	}
	news = differs && !d.names[name]
	d.names[name] = differs
	return news
}

func (d *differing) has(name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.names[name]
}

func hexOf(h [32]byte) string { return hex.EncodeToString(h[:]) }
