package maintenance

// This file has the client and the handler of peerrpc.MethodStateHash. The leader uses that method to collect the members' state
// hashes.

import (
	"context"
	"encoding/hex"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

// applyTimeout is how long a member may take to apply the entry at which the states are compared.
const applyTimeout = 10 * time.Second

// StateHashRequest asks a member for the hash of its state at a Raft index.
type StateHashRequest struct {
	Index uint64 `cbor:"1,keyasint"`
	Full  bool   `cbor:"2,keyasint"` // also read the whole state and Raft log from disk, to find damage
}

type StateHashReply struct {
	Hash    string `cbor:"1,keyasint"` // hex-encoded
	Problem string `cbor:"2,keyasint"` // damage found by a full check, if any
}

// collectHashes requests all members' hashes in parallel. The results are in the order of members.
func (c *StateComparer) collectHashes(ctx context.Context, members []raft.Server, request StateHashRequest) []wire.NodeCheck {
	results := make([]wire.NodeCheck, len(members))
	var wg sync.WaitGroup
	for i, member := range members {
		wg.Go(func() { results[i] = c.fetchHash(ctx, string(member.ID), request) })
	}
	wg.Wait()
	return results
}

// fetchHash requests the hash of one member, which may be this node. Any error is returned in the result's Problem field.
func (c *StateComparer) fetchHash(ctx context.Context, name string, request StateHashRequest) wire.NodeCheck {
	var reply StateHashReply
	var err error
	if name == c.Name {
		reply, err = c.Hasher.HandleHashRequest(ctx, request)
	} else {
		err = c.Others.Call(ctx, name, peerrpc.MethodStateHash, request, &reply)
	}

	if err != nil {
		reply.Problem = err.Error()
	}
	return wire.NodeCheck{Name: name, Hash: reply.Hash, Problem: reply.Problem}
}

// StateHasher serves this node's state hash in response to a StateHashRequest. It is safe for concurrent use.
type StateHasher struct {
	Name      string // this node's name
	State     *state.Store
	StateDir  *fsm.Dir // nil if this node cannot install snapshots
	Compactor *RaftLogCompactor
	WaitIndex func(ctx context.Context, index uint64) error // waits until this node has applied the index

	// ScanLock is held while a full check reads all rows of the state.
	ScanLock *semaphore.Weighted
}

// HandleHashRequest waits until this node has applied the requested index, and returns the hash of its state at that index.
func (h *StateHasher) HandleHashRequest(ctx context.Context, request StateHashRequest) (StateHashReply, error) {
	waitCtx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	if err := h.WaitIndex(waitCtx, request.Index); err != nil {
		return StateHashReply{}, err
	}

	hash, known := h.hashAt(request.Index)
	if !known {
		return StateHashReply{}, peerrpc.Unavailablef("node %s no longer knows the hash of its state at index %d: try again",
			h.Name, request.Index)
	}
	reply := StateHashReply{Hash: hash}

	if request.Full {
		stateErr := h.verifyState(ctx)
		logErr := h.Compactor.verifyLog(ctx)
		if err := errors.Join(stateErr, logErr); err != nil {
			reply.Problem = err.Error()
		}
	}
	return reply, nil
}

// applied returns the index of the last entry in this node's state.
func (h *StateHasher) applied() uint64 {
	index, _ := h.State.AppliedIndexAndTerm()
	return index
}

// hashAt returns the hash of this node's state at a recent index, in hex.
func (h *StateHasher) hashAt(index uint64) (hash string, known bool) {
	sum, known := h.State.StateHashAt(index)
	return hex.EncodeToString(sum[:]), known
}

// verifyState reads all rows of a state snapshot from disk, and checks them against the state's hash. The scan is expensive and
// any member can request it, so only one runs at a time.
func (h *StateHasher) verifyState(ctx context.Context) error {
	if h.ScanLock.Acquire(ctx, 1) != nil {
		return peerrpc.Unavailablef("timed out waiting for another check to finish reading the state of node %s: try again", h.Name)
	}
	defer h.ScanLock.Release(1)
	return h.StateDir.VerifyStateOnDisk(ctx, h.State)
}
