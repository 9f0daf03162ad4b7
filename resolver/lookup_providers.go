package resolver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file proves the providers in a passport's own country. The passport's bundle proves only each provider's entry count. A
// provider's keys and endpoints are in its history, which needs a separate bundle.

// providersAtOnce is the maximum number of provider histories that one lookup fetches concurrently. A passport can name 64
// providers.
const providersAtOnce = 4

// withProviders fetches the provider histories that the verified answer lacks, and then verifies the bundle again. On failure it
// returns the incomplete answer together with the error.
func (l *lookup) withProviders(ctx context.Context, b *proof.Bundle, a *proof.Answer) (*proof.Answer, error) {
	providers := l.unproved(a)
	if len(providers) == 0 {
		return a, nil
	}

	// Close the circuit breaker now. If this fetch is the breaker's probe, other callers are waiting for it, and should not have
	// to wait for the providers too.
	l.nodeTransport.reached()
	for some := range slices.Chunk(providers, providersAtOnce) {
		if err := l.proveProviders(ctx, a, some); err != nil {
			return a, err
		}
	}

	whole, err := l.verify(ctx, b)
	if err != nil {
		return a, err
	}
	if len(l.unproved(whole)) > 0 { // a provider changed between the two requests
		return whole, errBehind
	}
	return whole, nil
}

// proveProviders fetches and verifies the histories of the given providers, and adds them to l.histories.
func (l *lookup) proveProviders(ctx context.Context, a *proof.Answer, providers []registry.ID) error {
	var steps []*sharedStep
	for _, provider := range providers {
		steps = append(steps, l.shareProvider(provider))
	}

	// If this lookup only waits for other lookups' downloads, release its concurrency slot. If waiting lookups kept their slots,
	// lookups for the customers of one slow provider could occupy all of the country's slots.
	if !slices.ContainsFunc(steps, func(step *sharedStep) bool { return step.started }) {
		l.freeSlot()
	}

	for i, provider := range providers {
		key := a.Record(provider).Key
		delete(l.lost, key) // the provider's full history will show whether anything is lost
		done, err := l.await(ctx, steps[i])
		if done != nil && done.timeline == l.timeline {
			l.histories[key] = done.histories[key]
		}

		// The provider was accredited with a key that has since been removed. Withhold only that provider's strands.
		if errors.Is(err, errRemovedKey) {
			l.lost[key] = loss{count: a.Record(provider).Opening.Count}
		} else if err != nil && !isLost(err) {
			return fmt.Errorf("cannot verify the record of the passport's vault provider %s: %w", provider, err)
		}
	}
	return nil
}

// shareProvider fetches and verifies a provider's history once for all concurrent lookups of its customers. The history
// can be several megabytes.
func (l *lookup) shareProvider(provider registry.ID) *sharedStep {
	if step := l.earlyProviders[provider]; step != nil {
		return step
	}
	return l.share("provider "+string(provider), func(ctx context.Context, l *lookup) error {
		b, a, err := l.prove(ctx, provider, "")
		if err != nil {
			return err
		}
		return l.commit(l.answerOf(provider, b, a, ""), notRequested)
	})
}

func (l *lookup) lostProvider(s proof.Strand) bool {
	return l.lost[merkle.RecordKey(string(s.Strand.Provider))].count > 0
}

// The method unproved returns the providers whose histories must still be fetched, either to get the strands' endpoints or to
// determine what a restore has lost.
func (l *lookup) unproved(a *proof.Answer) (providers []registry.ID) {
	for _, s := range strandsOf(a) {
		lost := l.lost[merkle.RecordKey(string(s.Strand.Provider))]
		needed := lost.undecided || s.Withheld == proof.ProviderUnproved && lost.count == 0
		if needed && !slices.Contains(providers, s.Strand.Provider) {
			providers = append(providers, s.Strand.Provider)
		}
	}
	return providers
}
