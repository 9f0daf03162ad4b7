package state

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Bundles proves several records under one seal. It calls each with the bundle of the policy, without its first
// policyFrom entries, and then with that of each record, without the policy. An error of each ends the work.
//
// Instead of a bundle, each gets nil if that has more than steps entries and strands, or if Bundle would return an
// error for it. The error's kind is Unavailable, or Conflict for policyFrom.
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

// provider returns the proof of a provider from the map.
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
