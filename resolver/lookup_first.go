package resolver

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file starts the requests of a first contact early, so that they overlap. It changes neither what is verified nor the order
// of the checks: see "The first contact" in DESIGN.md.

// askWitnessesEarly asks the witnesses of a country without a stored checkpoint, while its node is asked too.
func (l *lookup) askWitnessesEarly() {
	l.earlyWitnesses, l.earlyProviders = nil, nil // those of an earlier attempt
	if l.proved.contacted.Load() || l.cache.knownSize() > 0 {
		return
	}

	l.earlyWitnesses = map[string]*sharedStep{}
	l.earlyProviders = map[registry.ID]*sharedStep{}
	for _, log := range l.signers.Logs() {
		if log.Country != l.country {
			continue
		}
		l.earlyWitnesses[log.Origin] = l.share("witnesses "+log.Origin, func(ctx context.Context, l *lookup) error {
			l.found.witnesses = l.pollWitnesses(ctx, log.Origin, l.unaskedWitnesses(log.Origin))
			return nil
		})
	}
}

// askProvidersEarly fetches the first providers that the unverified bundle b names, while b waits for the first contact's tiles.
func (l *lookup) askProvidersEarly(b *proof.Bundle) {
	if l.earlyProviders == nil || l.proved.contacted.Load() {
		return
	}

	claimed, _ := b.Checkpoint() // verify reports the error
	l.proved.firstSize.Store(claimed.Size)
	for _, provider := range b.Providers[:min(len(b.Providers), providersAtOnce)] {
		l.earlyProviders[provider.ID] = l.shareProvider(provider.ID)
	}
}
