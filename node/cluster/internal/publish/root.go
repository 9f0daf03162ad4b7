package publish

// This file implements both sides of peerrpc.MethodLogRoot. Before the leader signs a checkpoint, it compares its log's root hash
// with those of the other voters, so that a leader with a corrupt state never signs a wrong log.

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

const (
	// applyTimeout is how long a voter may take to apply the Raft entry at RootHashRequest.Index.
	applyTimeout = 10 * time.Second

	// lateReplyTimeout is how long the remaining calls may continue after a majority has replied. They are not cancelled at once,
	// because cancelling a call closes its connection.
	lateReplyTimeout = time.Second
)

// RootHashRequest asks a voter for the size and root hash of its log, once the voter has applied Index.
//
// The call has a second job: the leader and the voter exchange the witness objections that they know of. A witness is an external
// server that cosigns checkpoints. An objection arises when a witness claims to have cosigned a checkpoint that this log lacks.
// The log may then have lost entries, so no leader may sign while there is an objection.
//
// This call stores the objections on a majority of the voters. A later leader also calls a majority before it signs. The two
// majorities overlap, so that leader learns of the objections from at least one reply.
type RootHashRequest struct {
	Index      uint64                `cbor:"1,keyasint"`
	Objections []logsigner.Objection `cbor:"2,keyasint,omitempty"`

	// WantSigned asks for RootHashReply.Signed. A new leader sets it to find the largest checkpoint that any voter has signed, and
	// compares witnesses' claims with that checkpoint. An earlier leader may have signed a checkpoint without publishing it.
	WantSigned bool `cbor:"3,keyasint,omitempty"`
}

// RootHashReply is a voter's reply to a RootHashRequest.
type RootHashReply struct {
	Size       int64                 `cbor:"1,keyasint"`
	Root       [32]byte              `cbor:"2,keyasint"`
	Objections []logsigner.Objection `cbor:"3,keyasint,omitempty"`

	// Signed is the last checkpoint that the voter has signed, or nil if that is unknown.
	Signed *logsigner.SignedCheckpointInfo `cbor:"4,keyasint,omitempty"`
}

// HandleRootHashRequest handles the leader's RootHashRequest on a voter.
func (p *Publisher) HandleRootHashRequest(ctx context.Context, request RootHashRequest) (RootHashReply, error) {
	reply, err := p.RootCheck.answer(ctx, request)
	if err != nil {
		return RootHashReply{}, err
	}

	// The caller treats Signed as the largest checkpoint that this node has signed. If this node may be about to sign a larger
	// checkpoint, Signed stays nil, which means unknown.
	if request.WantSigned && p.LogSigner != nil && !p.maySign() {
		reply.Signed = p.LogSigner.LastSignedCheckpoint()
	}
	return reply, nil
}

// maySign reports whether this node may be about to sign a checkpoint: it leads, or it was just deposed and is still inside
// Publisher.sign.
//
// Leadership must be checked before the flag p.signing. p.sign sets that flag, and only then verifies that the node leads.
// Suppose that maySign finds that the node does not lead. Any call of p.sign that can still succeed has then already set the
// flag. If maySign read the flag first, a leader could enter p.sign and be deposed between the two checks. Both checks would then
// return false.
func (p *Publisher) maySign() bool { return p.Leader.Leading() != nil || p.signing.Load() }

// RootHashCheck compares the log's root hash among the voters, before the leader signs a checkpoint. It is safe for concurrent
// use.
type RootHashCheck struct {
	Name    string        // this node's name
	Timeout time.Duration // limits the wait for a majority's replies

	Life       *lifecycle.Lifetime
	Raft       Raft
	State      *state.Store
	Others     PeerCaller
	Objections *WitnessObjections
	WaitIndex  func(ctx context.Context, index uint64) error // waits until this node has applied the index
	Quarantine func(reason error)                            // stops this node because its state is corrupt
}

// The method answer returns this node's reply to a request, without RootHashReply.Signed.
func (r *RootHashCheck) answer(ctx context.Context, request RootHashRequest) (RootHashReply, error) {
	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	if err := r.WaitIndex(ctx, request.Index); err != nil {
		return RootHashReply{}, err
	}

	size, root := r.State.Log().SizeAndRoot()
	objections := r.Objections.exchange(request.Objections)
	return RootHashReply{Size: size, Root: root, Objections: objections}, nil
}

// confirm returns nil once a majority of the voters reports the checkpoint's root hash. If a majority reports a different hash,
// this node's state is corrupt, and the node is quarantined.
func (r *RootHashCheck) confirm(ctx context.Context, checkpoint proof.Checkpoint) error {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()

	index, _ := r.State.AppliedIndexAndTerm()
	ownObjections := r.Objections.exchange(nil) // with nil, the call stores nothing and only returns this node's objections
	request := RootHashRequest{Index: index, Objections: ownObjections}
	voters := startup.VoterNames(r.Raft.Members())

	// The calls are cancelled only lateReplyTimeout after this function returns.
	callCtx, cancelCalls := context.WithCancel(r.Life.Context())
	defer time.AfterFunc(lateReplyTimeout, cancelCalls)
	replies := make(chan RootHashReply, len(voters))
	for _, name := range voters {
		r.Life.Go(func() { replies <- r.askRoot(callCtx, name, request, checkpoint) })
	}

	// Count the replies by root hash, until one hash has a majority.
	votes := make(map[merkle.Hash]int)
	for range voters {
		var reply RootHashReply
		select {
		case reply = <-replies:
		case <-ctx.Done():
		}
		if reply.Size != checkpoint.Size {
			continue // there is no hash to compare, because the voter did not reply or its log has another size
		}

		votes[reply.Root]++
		if votes[reply.Root] <= len(voters)/2 {
			continue
		}
		if reply.Root == checkpoint.Root {
			return nil
		}
		r.Quarantine(fmt.Errorf("the log of node %s has the root hash %s at size %d, but a majority of the voters has %s, "+
			"so nothing was signed: %s",
			r.Name, checkpoint.Root, checkpoint.Size, merkle.Hash(reply.Root),
			state.RootMismatchAdvice+". To empty it, run dcann cluster reset --config FILE"))
		return lifecycle.ErrStopped
	}

	return fmt.Errorf("%d of %d voters confirm the log's root hash at size %d: expected a majority; "+
		"dcann cluster check --full shows which nodes do not answer or have another hash",
		votes[checkpoint.Root], len(voters), checkpoint.Size)
}

// askRoot returns the reply of one voter, or a zero reply if the call fails. This node itself votes for its own checkpoint.
func (r *RootHashCheck) askRoot(ctx context.Context, name string, request RootHashRequest, own proof.Checkpoint) RootHashReply {
	if name == r.Name {
		return RootHashReply{Size: own.Size, Root: own.Root}
	}

	var reply RootHashReply
	_ = r.Others.Call(ctx, name, peerrpc.MethodLogRoot, request, &reply)
	r.Objections.exchange(reply.Objections) // stores the voter's objections
	return reply
}
