package publish

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// failureLogInterval is how often a persistent failure to publish is logged.
const failureLogInterval = time.Minute

// Publisher publishes checkpoints of the registry's Merkle log. A checkpoint is the log's signed size and root hash at a seal. A
// seal is the leaf that closes a batch of entries. The leader signs the checkpoint, and has external servers (the witnesses)
// cosign it. The leader then commits the checkpoint through Raft, so that every node serves it. Clients' writes never wait for
// these steps.
//
// Only the Sealer's goroutine publishes. HandleRootHashRequest (root.go) and ReasonNotPublishing (warning.go) may be called concurrently.
type Publisher struct {
	LogSigner *logsigner.Signer // nil if this node has no checkpoint key
	Timeout   time.Duration     // limits the wait for the checkpoint's Raft proposal
	Event     event.Reporter

	Life             *lifecycle.Lifetime
	State            *state.Store
	CommittedMembers CommittedMembersFunc
	Leader           LeaderAppender
	RootCheck        *RootHashCheck
	Signer           *Signer
	Cosigner         *CosignatureCollector

	signing         atomic.Bool             // true during Publisher.sign
	failure         atomic.Pointer[failure] // nil while publishing works
	failureLoggedAt time.Time               // zero while publishing works
}

// The method publish tries to publish the checkpoint of the latest seal, unless that is done already. It returns false if the
// caller should try again later.
func (p *Publisher) publish(ctx context.Context, term *lifecycle.LeaderTerm) bool {
	log := p.State.Log()
	// Without a key there is nothing to retry. A missing key is a failure only if the registry has published checkpoints before.
	if p.LogSigner == nil {
		if log.CurrentPublication() != nil {
			p.logFailure(errNoKey)
		}
		return true
	}

	checkpoint, due := log.UnpublishedCheckpoint(p.LogSigner.Host)
	if !due {
		return true
	}

	err := p.signAndPropose(ctx, term, checkpoint)
	if err == nil {
		p.logRecovery()
		return true
	}

	// Log only unexpected errors. Errors from a leader change or a shutdown are transient.
	stillLeading := p.Leader.Leading() == term && p.Life.Context().Err() == nil
	if stillLeading && registry.KindOf(err) == registry.Internal {
		p.logFailure(err)
	}
	return false
}

// signAndPropose takes one checkpoint through all steps: check, sign, cosign and commit.
func (p *Publisher) signAndPropose(ctx context.Context, term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint) error {
	key, err := proof.VerifierKey(checkpoint.Origin, p.LogSigner.Key.Public())
	if err != nil {
		return err
	}
	if err := p.Signer.checkKey(key); err != nil {
		return err
	}

	// A signature cannot be taken back, so first check the checkpoint with the voters and with the witnesses.
	if err := p.RootCheck.confirm(ctx, checkpoint); err != nil {
		return err
	}
	if err := p.Cosigner.consult(ctx, term, checkpoint, key); err != nil {
		return err
	}

	checkpoint.Note, err = p.sign(term, checkpoint)
	if err != nil {
		return err
	}
	p.failure.Store(nil) // signing works again, so clear the failure before the slow cosigning step

	cosigned, err := p.Cosigner.collect(ctx, term, checkpoint)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	proposal, err := state.CheckpointProposal(key, cosigned)
	if err != nil {
		return err
	}
	_, err = p.Leader.AppendOwn(ctx, proposal)
	return err
}

// The method sign returns the checkpoint's signed note, if this node still leads. The signer also records the current Raft
// configuration index, which later leaders need (see largestsigned.go).
func (p *Publisher) sign(term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint) (string, error) {
	p.signing.Store(true)
	defer p.signing.Store(false)

	_, configIndex := p.CommittedMembers()
	if p.Leader.Leading() != term {
		return "", peerrpc.ErrNoLeader
	}
	return p.Signer.sign(checkpoint, configIndex)
}

// logFailure records why nothing is published, and logs it at most once per failureLogInterval.
func (p *Publisher) logFailure(err error) {
	p.failure.Store(&failure{term: p.Leader.Leading(), err: err})
	if time.Since(p.failureLoggedAt) > failureLogInterval {
		p.failureLoggedAt = time.Now()
		p.Event(event.PublishingFailed, "the log is not published: "+errtext.TextWithPrivateDetails(err), "error", errtext.TextWithPrivateDetails(err))
	}
}

// logRecovery logs that publishing works again, if a failure was logged.
func (p *Publisher) logRecovery() {
	if !p.failureLoggedAt.IsZero() {
		p.failureLoggedAt = time.Time{}
		p.Event(event.PublishingRecovered, "the log is published again")
	}
}
