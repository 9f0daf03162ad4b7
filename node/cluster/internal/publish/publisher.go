package publish

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

// failureLogInterval is how often a lasting failure to publish is logged.
const failureLogInterval = time.Minute

// Publisher turns the latest seal into a published checkpoint. Clients' writes never wait for it.
//
// Only the Sealer's goroutine publishes. HandleRoot may be called concurrently.
type Publisher struct {
	Notary   *notary.Notary       // nil if this node has no checkpoint key
	Timeout  time.Duration        // for proposing the checkpoint
	OnChange func(message string) // logs an event for the operator

	Life             *lifecycle.Lifetime
	State            *state.Store
	CommittedMembers CommittedMembersFunc
	Leader           Leader
	RootCheck        *RootCheck
	Signer           *Signer
	Cosigner         *Cosigner

	signing         atomic.Bool // sign is running
	failureLoggedAt time.Time   // zero while publishing works
}

// publish publishes the latest seal, unless that is done already. It returns false if the caller should try again later.
func (p *Publisher) publish(ctx context.Context, term *lifecycle.LeaderTerm) bool {
	log := p.State.Log()
	if p.Notary == nil {
		if log.Published() != nil {
			p.logFailure(errNoKey)
		}
		return true
	}

	checkpoint, due := log.Unpublished(p.Notary.Host)
	if !due {
		return true
	}

	err := p.signAndPropose(ctx, term, checkpoint)
	if err == nil {
		p.logRecovery()
		return true
	}

	// Errors that come with a change of leader or a shutdown pass by themselves, and are not logged.
	stillLeading := p.Leader.Leading() == term && p.Life.Context().Err() == nil
	if stillLeading && registry.KindOf(err) == registry.Internal {
		p.logFailure(err)
	}
	return false
}

func (p *Publisher) signAndPropose(ctx context.Context, term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint) error {
	key, err := notary.VerifierKey(checkpoint.Origin, p.Notary.Key.Public())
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

// sign returns the signed note of the checkpoint, if this node still leads.
func (p *Publisher) sign(term *lifecycle.LeaderTerm, checkpoint proof.Checkpoint) (string, error) {
	p.signing.Store(true)
	defer p.signing.Store(false)

	_, configIndex := p.CommittedMembers()
	if p.Leader.Leading() != term {
		return "", calls.ErrNoLeader
	}
	return p.Signer.sign(checkpoint, configIndex)
}

// logFailure logs why nothing is published, at most once per failureLogInterval.
func (p *Publisher) logFailure(err error) {
	if time.Since(p.failureLoggedAt) > failureLogInterval {
		p.failureLoggedAt = time.Now()
		p.OnChange("the log is not published: " + err.Error())
	}
}

// logRecovery logs that publishing works again, if a failure was logged.
func (p *Publisher) logRecovery() {
	if !p.failureLoggedAt.IsZero() {
		p.failureLoggedAt = time.Time{}
		p.OnChange("the log is published again")
	}
}
