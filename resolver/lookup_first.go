package resolver

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file speeds up the first contact with a country: it starts several requests early, so that they run in parallel. The same
// checks still run, in the same order: see "The first contact" in DESIGN.md.

// askWitnessesEarly starts querying the country's witnesses in parallel with the request to its node, if no checkpoint is stored
// for the country yet.
func (l *lookup) askWitnessesEarly() {
	l.earlyWitnesses, l.earlyProviders = nil, nil // discard the steps of an earlier attempt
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

// askProvidersEarly starts fetching the first few providers that the unverified bundle b names. It does so only at the first
// contact with a country. Verifying b must then wait for tiles, and the providers can be fetched during that wait.
func (l *lookup) askProvidersEarly(b *proof.Bundle) {
	if l.earlyProviders == nil || l.proved.contacted.Load() {
		return
	}

	claimed, _ := b.Checkpoint() // l.verify reports the error
	l.proved.firstSize.Store(claimed.Size)
	for _, provider := range b.Providers[:min(len(b.Providers), providersAtOnce)] {
		l.earlyProviders[provider.ID] = l.shareProvider(provider.ID)
	}
}
