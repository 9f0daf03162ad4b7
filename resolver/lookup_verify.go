package resolver

import (
	"cmp"
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file verifies a bundle. The documentation of package rollback lists the conditions that a bundle must meet.

// verify checks a bundle's proofs, its consistency with earlier checkpoints and counts, and its age. It collects the new counts
// in l.pending. If a restore has lost a change to the record, it returns the answer together with the error.
func (l *lookup) verify(ctx context.Context, b *proof.Bundle) (*proof.Answer, error) {
	if err := l.awaitZoneCheck(ctx); err != nil {
		return nil, err
	}

	claimed, err := b.Checkpoint()
	if err != nil {
		return nil, err
	}
	if !rollback.IsLogOf(claimed.Origin, l.country) {
		return nil, errorf(Unverifiable, "the proof is from the log %.80q, which is not a log of country %s",
			claimed.Origin, l.country)
	}

	// Refuse a log that is known to have forked. Bundles that were prefetched together run the shared checks only once.
	shared := l.sharedChecksOf(b)
	_, err = shared.noFork.run(&l.cache, func() (struct{}, error) {
		return struct{}{}, l.cache.checkEvidence(claimed.Origin, l.signers)
	})
	if err != nil {
		return nil, err
	}

	// Histories from another timeline cannot be extended, so discard them.
	claimed.Epoch = b.Seal.Epoch
	if claimed.Epoch != l.timeline {
		l.timeline = claimed.Epoch
		clear(l.histories)
	}

	// Verify the proofs. The callback supplies what was proved earlier about each subject.
	clear(l.counts) // another process may have changed the stored counts
	var cacheErr error
	id := cmp.Or(b.Record, new(proof.History)).ID
	if id != "" && b.Policy == nil { // a cached history is usable only if the bundle includes the current policy
		l.histories[merkle.RecordKey(string(id))] = nil
	}

	now := l.options.Now()
	here := func(registry.ID) registry.Country { return l.country } // Resolver.followMoves checks that this is the right country
	a, err := shared.VerifyAt(here, b, func(k merkle.Key) *proof.Subject {
		s, err := l.subject(k, claimed)
		cacheErr = cmp.Or(cacheErr, err)
		return s
	}, now)
	switch {
	case cacheErr != nil:
		return nil, cacheErr
	case err != nil:
		l.refused = b
		cause := l.diagnose(ctx, b.Sealed(), err)
		return nil, l.cache.saveEvidence(cause, l.signers)
	}

	// Check that the log extends the earlier checkpoints, that no count has fallen, and that no removed key was used.
	l.restarted, err = shared.restarted.run(&l.cache, func() (string, error) { return l.checkCheckpoint(ctx, b.Sealed(), a.Checkpoint) })
	if err != nil {
		return nil, l.cache.saveEvidence(err, l.signers)
	}
	if err := l.collectCounts(id, a); err != nil {
		return nil, err
	}
	if err := l.checkStatuses(ctx, b, a, shared); err != nil {
		return nil, err
	}

	if !rollback.IsSealRecent(a.Time, now, l.options.MaxAge) {
		return nil, errorf(Stale, "the answer is %s old: expected a seal (the registry's signed timestamp) from the last %s",
			now.Sub(a.Time).Round(time.Second), l.options.MaxAge)
	}

	s := a.Record(id)
	if s == nil {
		return a, nil
	}
	l.record = s
	if isOrganisation(s) {
		l.histories[s.Key] = s
	}
	return a, lostError(id, l.lost[s.Key].needs)
}
