package state

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Bundles proves several records against the same checkpoint, and passes the bundles to the callback each. The first
// bundle proves the policy, skipping its first policyFrom entries. One bundle per record follows, in the order of
// ids and without the policy. An error from each aborts the work.
//
// each receives nil for a record if Bundle would fail for it, or if its bundle needs more than steps entries and
// strands, or more than one page. The error's kind is Unavailable, or Conflict if policyFrom is too high.
func (l Log) Bundles(ctx context.Context, ids []registry.ID, policyFrom uint64, steps int, each func(*proof.Bundle) error) error {
	_, err := l.prove(ctx, func(p *prover) error {
		p.step = ctx.Err
		p.providers = map[registry.ID]proof.Bytes{}
		if err := p.policies(policyFrom); err != nil {
			return err
		}
		head := p.bundle
		if err := each(head); err != nil {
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
			stepsLeft = steps

			err := p.record(id, proof.Query{})
			if err != nil || p.bundle.Record.More {
				p.bundle = nil
			}
			if err := each(p.bundle); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

// provider returns the map proof of a provider. It uses the cache p.providers if there is one.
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
