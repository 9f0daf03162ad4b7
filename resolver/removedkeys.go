package resolver

import (
	"context"
	"fmt"
	"maps"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file ensures that a removed accreditation key stays removed after a restore.
//
// A country's policy lists the accreditation keys, which sign the status of organisations (active, suspended and so on). Suppose
// that a key is stolen, a new policy removes it, and the registry is then restored from an older backup. The restored log lacks
// the new policy, so the registry would accept the thief's statuses. The resolver therefore remembers the keys that a proved
// policy has removed, and rejects any status that such a key signs after its removal.

// The type removals lists the accreditation keys that have been removed from a country's policy, according to the longest proved
// policy history. The list is stored in Logs once at least one key has been removed.
type removals struct {
	V        int                  `json:"v"`
	Policies uint64               `json:"policies"` // the length of the longest proved policy history
	Keys     rollback.RemovedKeys `json:"keys"`
}

const removalsFormat = 1

func (r removals) checkFormat() error { return formatversion.Check("it", r.V, removalsFormat) }

var errRemovedKey = registry.Errorf(registry.Unverifiable,
	"the organisation's status is signed by an accreditation key that was removed by a policy. "+
		"That policy was lost when the registry was restored: the operator must submit the policy again")

// checkStatuses rejects a verified bundle if the record's status is signed by a removed accreditation key. If such a key signed
// the status of one of the record's vault providers, the bundle is not rejected. Instead, that provider is added to l.lost, and
// its endpoints are withheld.
//
// A bundle omits the entries that are already cached. Those entries need no check, because a rejected history is never cached.
func (l *lookup) checkStatuses(ctx context.Context, b *proof.Bundle, a *proof.Answer, shared *sharedChecks) error {
	if b.Policy == nil {
		return nil
	}

	// The bundle may contain only the newest policies. In that case, the cached history supplies the keys that were valid before
	// those policies.
	key := merkle.PolicyKey(string(l.country))
	policies := &proof.History{Entries: b.Policy.Entries, From: a.Subject(key).Opening.Count - uint64(len(b.Policy.Entries))}
	var before []jws.Multikey
	if held := l.history(key); policies.From > 0 && held != nil {
		before = held.Policy().Accreditation
	}

	removed, err := shared.removed.run(&l.cache, func() (rollback.RemovedKeys, error) {
		return l.cache.recordRemovals(ctx, policies, before)
	})
	if err != nil || len(removed) == 0 {
		return err
	}

	for _, provider := range b.Providers {
		if s := a.Record(provider.ID); removed.IsLastStatusSignedByRemovedKey(provider.Entries) {
			l.lost[s.Key] = loss{count: s.Opening.Count}
		}
	}
	if b.Record != nil && removed.IsLastStatusSignedByRemovedKey(b.Record.Entries) {
		return fmt.Errorf("%s: %w", b.Record.ID, errRemovedKey)
	}
	return nil
}

// recordRemovals stores the accreditation keys that the verified policy history h removes. The parameter "before" lists the keys
// that were valid before h's first entry.
//
// The result is normally nil. But if h is shorter than a history that was proved earlier, a restore has lost policies.
// recordRemovals then returns the keys that the longer history removed.
func (s countryStore) recordRemovals(ctx context.Context, h *proof.History,
	before []jws.Multikey) (rollback.RemovedKeys, error) {
	key := keyOf(string(s.country) + "\nremoved")
	for {
		var known removals
		raw, err := s.read(Logs, key, &known)
		if err == nil {
			err = cacheError(Logs, key, known.checkFormat())
		}
		if err != nil {
			return nil, err
		}

		next := removals{removalsFormat, h.From + uint64(len(h.Entries)), rollback.RemovedKeys{}}
		if next.Policies < known.Policies {
			return known.Keys, nil
		}

		maps.Copy(next.Keys, known.Keys)
		if err := next.Keys.ApplyPolicies(before, h.Entries); err != nil {
			return nil, err
		}

		// Skip the write if nothing has changed. The number of policies is stored only once a key has been removed.
		if maps.Equal(next.Keys, known.Keys) && (len(next.Keys) == 0 || next.Policies == known.Policies) {
			return nil, nil
		}
		if done, err := s.compareAndSwap(ctx, Logs, key, raw, next); done || err != nil {
			return nil, err
		}
	}
}
