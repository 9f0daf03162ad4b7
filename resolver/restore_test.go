package resolver

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// restore goes on from a backup under a new log, which the trust file names.
func (f *fixture) restore(backup *rogue.Registry) {
	f.Registry = f.Restore(backup)
	f.trustFile += "log " + f.Key() + "\n"
	f.publish()
	f.restart()
}

func TestRestoreWithholdsTheStrandAndNotItsPassport(t *testing.T) {
	for name, c := range map[string]struct {
		lost, again func(*fixture)
		vault       Kind
		then        string
	}{
		"an update of the provider": {func(f *fixture) { f.MoveVault("https://new.example/") },
			func(f *fixture) { f.MoveVault("https://new.example/") }, Unverifiable, "https://new.example/s/8f3c/"},
		"a withdrawal": {func(f *fixture) { f.Accept(false) },
			func(f *fixture) { f.Accept(false) }, "", string(registry.Withdrawn)},
		"a revocation, which more entries do not make up for": {
			func(f *fixture) { f.SetStatus(merkle.TypeRevoked, registry.OrgRevoked) },
			func(f *fixture) { f.MoveVault("https://a.example/"); f.MoveVault("https://b.example/") },
			Unverifiable, string(registry.CountryUnverifiable)},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(f *fixture) {
				backup := f.Fork()
				c.lost(f)
				f.publish()
				f.mustResolve(f.Alice)
				f.restore(backup)
				f.wantEndpoint(string(registry.CountryUnverifiable))
				requests := f.node.Requests.Load()
				if r := f.mustResolve(f.Alice); r.Strands[0].Accepted || r.Proof.Restarted == "" || f.node.Requests.Load() != requests {
					f.Errorf("expected a cached answer of the new log without an acceptance: %+v", r)
				}
				if c.vault != "" {
					f.wantError(f.Vault, c.vault, "restore")
				}
				f.advance(time.Minute)
				c.again(f)
				f.publish()
				f.wantEndpoint(c.then)
			})
		})
	}
}

func TestRestoreRefusesTheRecordThatLostAChange(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup := f.Fork()
		f.Update()
		f.publish()
		f.mustResolve(f.Alice)
		f.restore(backup)
		f.wantError(f.Alice, Unverifiable, "lost it in a restore")
		f.mustResolve(f.Vault)
	})
}

func TestLookupSucceedsAfterRestoreLostPolicy(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.mustResolve(f.Alice)
		s, policy := f.resolver.store.forCountry(rogue.Country, nil), merkle.PolicyKey(string(rogue.Country))
		rogue.Must(0, s.raise(policy, count{Opening: merkle.Opening{Count: 3}, epoch: f.Epoch}))
		f.restore(f.Fork())
		f.wantEndpoint(endpoint)
		if c := rogue.Must(s.count(policy)); c.Count != 1 || c.epoch != 2 {
			f.Errorf("the count of the policy does not begin again: %+v", c)
		}
	})
}

func TestBundleIsRefusedAfterRestoreLostWithdrawal(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.options.Backoff = true
		backup := f.Fork()
		f.Accept(false)
		f.publish()
		f.mustResolve(f.Alice)
		f.restore(backup)
		if _, err := f.resolver.Bundle(f.Context(), string(f.Alice), Query{}); !errors.Is(err, Unverifiable) {
			f.Errorf("a bundle with the withdrawn acceptance: %v", err)
		}
		requests := f.node.Requests.Load()
		f.wantEndpoint(string(registry.CountryUnverifiable))
		if f.node.Requests.Load() != requests {
			f.Error("the refusal has dropped the passport's answer")
		}
		f.Accept(false)
		f.publish()
		if _, err := f.resolver.Bundle(f.Context(), string(f.Alice), Query{Fresh: true}); err != nil {
			f.Errorf("after the withdrawal was signed again: %v", err)
		}
	})
}

// proveRemoval lets the resolver remember a second policy, which has replaced the registry's key now.
func (f *fixture) proveRemoval() {
	history, key := new(proof.History), testkit.Key()
	for i, keys := range [][]jws.Multikey{f.Accreditation(), {key.Public().Multikey()}} {
		p := registry.DefaultPolicy(rogue.Country)
		p.Version, p.Accreditation, p.Iat = uint64(i+1), keys, time.Now().Unix()
		history.Entries = append(history.Entries,
			proof.Entry{Time: registry.MillisOf(f.Seal().Time), JWS: rogue.Must(p.Sign(key)).Compact()})
	}
	rogue.Must(f.resolver.store.forCountry(rogue.Country, nil).recordRemovals(f.Context(), history, nil))
}

func TestRemovedAccreditationKeyIsRefusedAfterRestore(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup := f.Fork()
		f.proveRemoval()
		f.advance(time.Minute)
		f.restore(backup)
		f.wantEndpoint(endpoint) // the key has accredited the vault before its removal

		f.advance(DefaultRefresh)
		f.SetStatus(merkle.TypeActive, registry.OrgActive)
		f.publish()
		for range 2 { // with the history that is held, and without
			f.wantEndpoint(string(registry.CountryUnverifiable))
			f.wantError(f.Vault, Unverifiable, "was removed by a policy")
			f.advance(DefaultRefresh)
			f.restart()
		}
	})
}

func TestRemovedKeysAreRefusedUntilPolicyCatchesUp(t *testing.T) {
	t.Parallel()
	s, signer := newStore(NewMemory(0)).forCountry(rogue.Country, nil), testkit.Key()
	key := func() jws.Multikey { return testkit.Key().Public().Multikey() }
	first, stolen, next, successor := key(), key(), key(), key()
	for i, step := range []struct {
		held     []jws.Multikey // one key for each policy
		policies []jws.Multikey
		refused  []jws.Multikey
	}{
		{nil, []jws.Multikey{first, stolen}, nil},
		{[]jws.Multikey{first, stolen}, []jws.Multikey{next}, nil},
		{nil, []jws.Multikey{first, stolen}, []jws.Multikey{first, stolen}},
		{nil, []jws.Multikey{first, successor}, []jws.Multikey{first, stolen}},
		{[]jws.Multikey{first, successor}, []jws.Multikey{successor}, nil},
	} {
		h, p := &proof.History{From: uint64(len(step.held))}, registry.DefaultPolicy(rogue.Country)
		for _, k := range step.policies {
			p.Accreditation, p.Iat = []jws.Multikey{k}, time.Now().Unix()
			h.Entries = append(h.Entries, proof.Entry{Time: 1, JWS: rogue.Must(p.Sign(signer)).Compact()})
		}
		got := slices.Sorted(maps.Keys(rogue.Must(s.recordRemovals(t.Context(), h, step.held[max(len(step.held)-1, 0):]))))
		slices.Sort(step.refused)
		if !slices.Equal(got, step.refused) {
			t.Errorf("step %d: %v are refused: expected %v", i, got, step.refused)
		}
	}
}
