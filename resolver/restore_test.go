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
func (w *world) restore(backup *rogue.Registry) {
	w.Registry = w.Restore(backup)
	w.trustFile += "log " + w.Key() + "\n"
	w.publish()
	w.restart()
}

func TestARestoreWithholdsTheStrandAndNotItsPassport(t *testing.T) {
	for name, c := range map[string]struct {
		lost, again func(*world)
		vault       Kind
		then        string
	}{
		"an update of the provider": {func(w *world) { w.MoveVault("https://new.example/") },
			func(w *world) { w.MoveVault("https://new.example/") }, Unverifiable, "https://new.example/s/8f3c/"},
		"a withdrawal": {func(w *world) { w.Accept(false) },
			func(w *world) { w.Accept(false) }, "", string(registry.Withdrawn)},
		"a revocation, which more entries do not make up for": {
			func(w *world) { w.SetStatus(merkle.TypeRevoked, registry.OrgRevoked) },
			func(w *world) { w.MoveVault("https://a.example/"); w.MoveVault("https://b.example/") },
			Unverifiable, string(registry.CountryUnverifiable)},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(w *world) {
				backup := w.Fork()
				c.lost(w)
				w.publish()
				w.resolves(w.Alice)
				w.restore(backup)
				w.leadsTo(string(registry.CountryUnverifiable))
				asked := w.node.Requests.Load()
				if r := w.resolves(w.Alice); r.Strands[0].Accepted || r.Proof.Restarted == "" || w.node.Requests.Load() != asked {
					w.Errorf("expected a cached answer of the new log without an acceptance: %+v", r)
				}
				if c.vault != "" {
					w.fails(w.Vault, c.vault, "restore")
				}
				w.pass(time.Minute)
				c.again(w)
				w.publish()
				w.leadsTo(c.then)
			})
		})
	}
}

func TestARestoreRefusesTheRecordThatLostAChange(t *testing.T) {
	withEachCache(t, func(w *world) {
		backup := w.Fork()
		w.Update()
		w.publish()
		w.resolves(w.Alice)
		w.restore(backup)
		w.fails(w.Alice, Unverifiable, "lost it in a restore")
		w.resolves(w.Vault)
	})
}

func TestARestoreThatLostAPolicyRefusesNobody(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.resolves(w.Alice)
		s, policy := w.resolver.store.forCountry(rogue.Country, nil), merkle.PolicyKey(string(rogue.Country))
		rogue.Must(0, s.raise(policy, count{Opening: merkle.Opening{Count: 3}, epoch: w.Epoch}))
		w.restore(w.Fork())
		w.leadsTo(endpoint)
		if c := rogue.Must(s.count(policy)); c.Count != 1 || c.epoch != 2 {
			w.Errorf("the count of the policy does not begin again: %+v", c)
		}
	})
}

func TestNoBundleShowsWhatARestoreHasUndone(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.options.Backoff = true
		backup := w.Fork()
		w.Accept(false)
		w.publish()
		w.resolves(w.Alice)
		w.restore(backup)
		if _, err := w.resolver.Bundle(w.Context(), string(w.Alice), Query{}); !errors.Is(err, Unverifiable) {
			w.Errorf("a bundle with the withdrawn acceptance: %v", err)
		}
		asked := w.node.Requests.Load()
		w.leadsTo(string(registry.CountryUnverifiable))
		if w.node.Requests.Load() != asked {
			w.Error("the refusal has dropped the passport's answer")
		}
		w.Accept(false)
		w.publish()
		if _, err := w.resolver.Bundle(w.Context(), string(w.Alice), Query{Fresh: true}); err != nil {
			w.Errorf("after the withdrawal was signed again: %v", err)
		}
	})
}

// proveRemoval lets the resolver remember a second policy, which has replaced the registry's key now.
func (w *world) proveRemoval() {
	history, key := new(proof.History), testkit.Key()
	for i, keys := range [][]jws.Multikey{w.Accreditation(), {key.Public().Multikey()}} {
		p := registry.DefaultPolicy(rogue.Country)
		p.Version, p.Accreditation, p.Iat = uint64(i+1), keys, time.Now().Unix()
		history.Entries = append(history.Entries,
			proof.Entry{Time: registry.MillisOf(w.Seal().Time), JWS: rogue.Must(p.Sign(key)).Compact()})
	}
	rogue.Must(w.resolver.store.forCountry(rogue.Country, nil).recordRemovals(w.Context(), history, nil))
}

func TestARestoreBringsNoRemovedKeyBack(t *testing.T) {
	withEachCache(t, func(w *world) {
		backup := w.Fork()
		w.proveRemoval()
		w.pass(time.Minute)
		w.restore(backup)
		w.leadsTo(endpoint) // the key has accredited the vault before its removal

		w.pass(DefaultRefresh)
		w.SetStatus(merkle.TypeActive, registry.OrgActive)
		w.publish()
		for range 2 { // with the history that is held, and without
			w.leadsTo(string(registry.CountryUnverifiable))
			w.fails(w.Vault, Unverifiable, "was removed by a policy")
			w.pass(DefaultRefresh)
			w.restart()
		}
	})
}

func TestRemovedKeysCountUntilThePolicyHasCaughtUp(t *testing.T) {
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
