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
		left := 0
		p.omitPolicy = true
		p.step = func() error {
			left--
			if left < 0 {
				return registry.TooLarge
			}
			return nil
		}
		err := each(head)
		for i := 0; i < len(ids) && err == nil; i++ {
			p.bundle = &proof.Bundle{V: head.V, Log: head.Log, Seal: head.Seal}
			p.bytes = 0
			left = steps
			if p.record(ids[i], proof.Query{}) != nil || p.bundle.Record.More {
				p.bundle = nil
			}
			err = each(p.bundle)
		}
		return err
	})
	return err
}

// provider returns the proof of a provider from the map.
func (p *prover) provider(id registry.ID) (proved proof.Bytes, err error) {
	if proved = p.providers[id]; proved != nil {
		return proved, nil
	}
	if _, proved, err = p.lookUp(merkle.RecordKey(string(id))); err == nil && p.providers != nil {
		p.providers[id] = proved
	}
	return proved, err
}
