package publish

import (
	"context"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// WitnessObjections stops the signing of the registry's log while a witness objects to it. A witness objects by stating that it has
// cosigned a checkpoint which this log lacks, as happens when all of the registry's disks were rolled back.
//
// An objection is proven if the witness has presented that checkpoint with the registry's own signature. An operator may overrule
// an unproven objection. An objection is active until it is overruled.
//
// Objections are stored on disk, and shared among the voters. The type is safe for concurrent use.
type WitnessObjections struct {
	LogSigner *logsigner.Signer         // nil if this node has no checkpoint key
	Store     *logsigner.ObjectionStore // nil if LogSigner is nil
	State     *state.Store
	Leader    LeaderAppender

	// ConfirmLeadership returns nil if a majority confirms that this node leads.
	ConfirmLeadership func(ctx context.Context) error
}

// Active returns the objections that keep the current log from being signed.
func (o *WitnessObjections) Active() []logsigner.Objection {
	if o.Store == nil {
		return nil
	}
	return o.Store.BlockingObjections(o.origin())
}

// Overrule dismisses a witness's unproven objection. The decision reaches the other voters before the next checkpoint is signed.
func (o *WitnessObjections) Overrule(witnessName string) error {
	if o.Store == nil {
		return registry.Errorf(registry.NotFound, "this node does not sign the registry's log: run the command on a voter")
	}
	return o.Store.Overrule(o.origin(), witnessName)
}

// The method check stores the objections that this node received as the leader of the given term. It returns an error if an
// objection to the log is active. The argument "origin" identifies that log.
func (o *WitnessObjections) check(ctx context.Context, term *lifecycle.LeaderTerm, origin string, received []logsigner.Objection) error {
	var toStore []logsigner.Objection
	combined := o.Store.BlockingObjections(origin, received...)
	stored := o.Store.BlockingObjections(origin)
	if len(combined) > len(stored) {
		// Accept a new objection only if this node still leads. Otherwise the disputed checkpoint may be a valid one from a newer
		// leader.
		if err := o.ConfirmLeadership(ctx); err != nil || o.Leader.Leading() != term {
			return peerrpc.ErrNoLeader
		}
		toStore = combined
	}

	// Call Add even with nothing to store: it also retries an earlier write to disk that failed.
	storeErr := o.Store.Add(toStore...)
	if objection := mostSerious(o.Store.BlockingObjections(origin)); objection != nil {
		return objection
	}
	return storeErr
}

// mostSerious returns the objection to show to the operator: a proven one if there is any. It returns nil for an empty list.
func mostSerious(objections []logsigner.Objection) error {
	var chosen error
	for _, objection := range objections {
		if chosen == nil || objection.Proved {
			chosen = objection
		}
	}
	return chosen
}

// The method exchange stores the objections that another voter has sent, and returns this node's objections to the current log.
func (o *WitnessObjections) exchange(theirs []logsigner.Objection) []logsigner.Objection {
	if o.Store == nil {
		return nil
	}
	// If the write fails, Store keeps the objections in memory, and o.check reports the error.
	_ = o.Store.Add(theirs...)
	return o.Store.ForOrigin(o.origin())
}

// The method origin returns the name of the current log. The name comes from the checkpoint that is to be signed next or, if no
// checkpoint is due, from the last published one. The result is "" while neither checkpoint exists.
func (o *WitnessObjections) origin() string {
	log := o.State.Log()
	next, due := log.UnpublishedCheckpoint(o.LogSigner.Host)
	if published := log.CurrentPublication(); !due && published != nil {
		return published.Origin
	}
	return next.Origin
}
