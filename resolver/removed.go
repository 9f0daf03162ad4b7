package resolver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/dcann/dcann/internal/plumbing/newer"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file keeps a restore from bringing back an accreditation key that a proved policy has removed (DESIGN 13).

// removals is what the longest proved history of a country's policy has removed. It is on the shelf Logs, once
// there is such a key.
type removals struct {
	V        int         `json:"v"`
	Policies uint64      `json:"policies"` // the length of that history
	Keys     removedKeys `json:"keys"`
}

const removalsFormat = 1

func (r removals) checkFormat() error { return newer.Check("it", r.V, removalsFormat) }

// removedKeys has the time of each key's removal.
type removedKeys map[jws.Multikey]registry.Millis

var errRemovedKey = registry.Errorf(registry.Unverifiable,
	"the organisation's status is signed by an accreditation key that was removed by a policy. "+
		"That policy was lost when the registry was restored: the operator must submit the policy again")

// checkStatuses refuses a verified bundle if the status of its record rests on a removed key, and adds such
// providers to l.lost. A refused history is never held, so the entries of the bundle are enough.
func (l *lookup) checkStatuses(ctx context.Context, b *proof.Bundle, a *proof.Answer, common *common) error {
	if b.Policy == nil {
		return nil
	}
	key := merkle.PolicyKey(string(l.country))
	policies := &proof.History{Entries: b.Policy.Entries, From: a.Subject(key).Opening.Count - uint64(len(b.Policy.Entries))}
	var before []jws.Multikey
	if held := l.history(key); policies.From > 0 && held != nil {
		before = held.Policy().Accreditation
	}
	removed, err := common.removed.run(l, func() (removedKeys, error) { return l.cache.keepRemovals(ctx, policies, before) })
	if err != nil || len(removed) == 0 {
		return err
	}
	for _, provider := range b.Providers {
		if s := a.Record(provider.ID); removed.signedLastStatus(provider.Entries) {
			l.lost[s.Key] = s.Opening.Count
		}
	}
	if b.Record != nil && removed.signedLastStatus(b.Record.Entries) {
		return fmt.Errorf("%s: %w", b.Record.ID, errRemovedKey)
	}
	return nil
}

// signedLastStatus reports whether one of the keys has signed the last status, and that was logged after its
// removal. What it has signed before stands, as it did under the lost policy.
func (r removedKeys) signedLastStatus(entries []proof.Entry) bool {
	for _, e := range slices.Backward(entries) {
		if status, err := registry.ReplayStatus([]byte(e.JWS)); err == nil {
			since, removed := r[status.Signer]
			return removed && e.Time >= since
		}
	}
	return false
}

// keepRemovals remembers the keys that a verified history of the policy removes. before has the keys of the policy
// before its first entry. If the history is shorter than one that was proved, it returns what that has removed.
func (s shelves) keepRemovals(ctx context.Context, h *proof.History, before []jws.Multikey) (removedKeys, error) {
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
		next := removals{removalsFormat, h.From + uint64(len(h.Entries)), removedKeys{}}
		if next.Policies < known.Policies {
			return known.Keys, nil
		}
		maps.Copy(next.Keys, known.Keys)
		if err := next.Keys.follow(before, h.Entries); err != nil {
			return nil, err
		}
		if maps.Equal(next.Keys, known.Keys) && (len(next.Keys) == 0 || next.Policies == known.Policies) {
			return nil, nil
		}
		if done, err := s.swap(ctx, Logs, key, raw, next); done || err != nil {
			return nil, err
		}
	}
}

// follow adds the keys that these policies remove, and takes out those that they list again.
func (r removedKeys) follow(listed []jws.Multikey, policies []proof.Entry) error {
	for _, e := range policies {
		p, err := registry.ParseSignedPolicy([]byte(e.JWS))
		if err != nil {
			return err
		}
		for _, k := range listed {
			r[k] = e.Time
		}
		listed = p.Accreditation
		for _, k := range listed {
			delete(r, k)
		}
	}
	return nil
}
