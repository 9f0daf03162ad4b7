package state

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file builds proof bundles for many records at once. A bundle has a record's signed history, and the Merkle
// proofs that tie the history to the published checkpoint (the signed root of the log).

// ForEachBundle proves several records against the same checkpoint, and passes every bundle to the visit callback. The first
// bundle proves the history of the registry's policy, skipping its first knownPolicies entries. One bundle per record follows, in
// the order of ids. These bundles omit the policy. If the callback fails, ForEachBundle returns that error. Any other error has
// the kind Unavailable, or Conflict if knownPolicies is too high.
//
// maxStepsPerRecord limits the work: each history entry and each strand of a passport counts as one step. The callback receives a
// nil bundle for a record that exceeds this limit, that needs more than one page, or for which BuildBundle would fail.
func (l Log) ForEachBundle(
	ctx context.Context, ids []registry.ID, knownPolicies uint64, maxStepsPerRecord int, visit func(*proof.Bundle) error,
) error {
	_, err := l.prove(ctx, func(p *prover) error {
		p.step = ctx.Err
		p.providers = map[registry.ID]proof.Bytes{}
		if err := p.policies(knownPolicies); err != nil {
			return err
		}
		head := p.bundle
		if err := visit(head); err != nil {
			return err
		}

		stepsLeft := 0
		p.omitPolicy = true
		p.step = func() error {
			stepsLeft--
			if stepsLeft < 0 {
				return registry.TooLarge
			}
			return nil
		}

		for _, id := range ids {
			p.bundle = &proof.Bundle{V: head.V, Log: head.Log, Seal: head.Seal}
			p.bytes = 0
			stepsLeft = maxStepsPerRecord

			err := p.record(id, proof.Query{})
			if err != nil || p.bundle.Record.More {
				p.bundle = nil
			}
			if err := visit(p.bundle); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

// The method provider returns the Merkle proof of a provider's record. Many passports name the same provider, so ForEachBundle
// caches these proofs in p.providers.
func (p *prover) provider(id registry.ID) (proof.Bytes, error) {
	if cached := p.providers[id]; cached != nil {
		return cached, nil
	}

	_, proved, err := p.lookUp(merkle.RecordKey(string(id)))
	if err == nil && p.providers != nil {
		p.providers[id] = proved
	}
	return proved, err
}
