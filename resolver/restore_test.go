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
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// The method restore replaces the registry with one that is restored from a backup. That registry begins a new log, which is
// added to the trust file.
func (f *fixture) restore(backup *rogue.Registry) {
	f.Registry = f.RestoreFromBackup(backup)
	f.trustFile += "log " + f.VerifierKey() + "\n"
	f.publish()
	f.restart()
}

// A restore loses a provider's change that the resolver has seen. The customer's strand is then withheld until that
// change is made again. f.SetStrandAccepted(false) withdraws the provider's acceptance of Alice's strand.
func TestStrandIsWithheldIfRestoreLosesProviderChange(t *testing.T) {
	for name, c := range map[string]struct {
		lost  func(*fixture) // the change that the restore loses
		again func(*fixture) // the attempt to repair the loss
		vault Kind           // the expected error, if any, when the provider is looked up before the repair
		then  string         // the strand's endpoint at the end, or why it is withheld
	}{
		"an update of the provider": {
			lost:  func(f *fixture) { f.SetVaultEndpoint("https://new.example/") },
			again: func(f *fixture) { f.SetVaultEndpoint("https://new.example/") },
			vault: Unverifiable,
			then:  "https://new.example/s/8f3c/",
		},
		"a withdrawal": {
			lost:  func(f *fixture) { f.SetStrandAccepted(false) },
			again: func(f *fixture) { f.SetStrandAccepted(false) },
			vault: "",
			then:  string(registry.Withdrawn),
		},
		"a revocation, which more entries do not make up for": {
			lost: func(f *fixture) { f.SetVaultStatus(merkle.TypeRevoked, registry.OrgRevoked) },
			again: func(f *fixture) {
				f.SetVaultEndpoint("https://a.example/")
				f.SetVaultEndpoint("https://b.example/")
			},
			vault: Unverifiable,
			then:  string(registry.CountryUnverifiable),
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(f *fixture) {
				backup := f.Fork()
				c.lost(f)
				f.publish()
				f.mustResolve(f.Alice)

				// After the restore, the passport resolves, but its strand is withheld.
				f.restore(backup)
				f.wantEndpoint(string(registry.CountryUnverifiable))
				requests := f.node.Requests.Load()
				if r := f.mustResolve(f.Alice); r.Strands[0].Accepted || r.Proof.Restarted == "" {
					f.Errorf("got %+v, want an answer from the new log, without an acceptance", r)
				}
				if got := f.node.Requests.Load() - requests; got != 0 {
					f.Errorf("repeated lookup: got %d requests, want none", got)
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

// A record is rejected if the resolver has verified an update to it that the restore then lost.
func TestOnlyRolledBackRecordIsRejectedAfterRestore(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup := f.Fork()
		f.UpdateAlice()
		f.publish()
		f.mustResolve(f.Alice)
		f.restore(backup)
		f.wantError(f.Alice, Unverifiable, "lost it in a restore")
		f.mustResolve(f.Vault)
	})
}

// A lost policy must not block the whole country. The resolver adopts the policy's entry count from the new log, whose timeline
// number is 2.
func TestLookupSucceedsIfRestoreLosesPolicy(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.mustResolve(f.Alice)

		// Pretend that the resolver has seen three policies. The restored registry has one.
		s := f.resolver.store.forCountry(rogue.DefaultCountry, nil)
		policy := merkle.PolicyKey(string(rogue.DefaultCountry))
		rogue.Must(0, s.raise(policy, rollback.HighWaterMark{Opening: merkle.Opening{Count: 3}, TimelineNumber: f.TimelineNumber}))
		f.restore(f.Fork())
		f.wantEndpoint(endpoint)
		if c := rogue.Must(s.count(policy)); c.Count != 1 || c.TimelineNumber != 2 {
			f.Errorf("the policy's cached count: got %+v, want 1 in epoch 2", c)
		}
	})
}

// A lookup can withhold a strand, but Resolver.Bundle cannot, because it returns the raw proof. If the resolver has seen the
// provider withdraw its acceptance, Resolver.Bundle therefore fails while the proof still shows that acceptance.
func TestBundleIsRefusedIfRestoreLosesWithdrawal(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.options.Backoff = true
		backup := f.Fork()
		f.SetStrandAccepted(false)
		f.publish()
		f.mustResolve(f.Alice)
		f.restore(backup)
		if _, err := f.resolver.Bundle(f.Context(), string(f.Alice), Query{}); !errors.Is(err, Unverifiable) {
			f.Errorf("Bundle with the withdrawn acceptance: got %v, want %v", err, Unverifiable)
		}

		// That failure does not evict the passport's cached answer.
		requests := f.node.Requests.Load()
		f.wantEndpoint(string(registry.CountryUnverifiable))
		if f.node.Requests.Load() != requests {
			f.Errorf("lookup after the refusal: got %d requests, want none", f.node.Requests.Load()-requests)
		}

		// The provider withdraws once more.
		f.SetStrandAccepted(false)
		f.publish()
		if _, err := f.resolver.Bundle(f.Context(), string(f.Alice), Query{Fresh: true}); err != nil {
			f.Errorf("after the withdrawal was signed again: %v", err)
		}
	})
}

// proveRemoval makes the resolver remember a second policy, which removes the registry's accreditation key as of now.
func (f *fixture) proveRemoval() {
	history := new(proof.History)
	key := testkit.Key()
	for i, keys := range [][]jws.Multikey{f.AccreditationKeys(), {key.Public().Multikey()}} {
		p := registry.DefaultPolicy(rogue.DefaultCountry)
		p.Version = uint64(i + 1)
		p.Accreditation = keys
		p.Iat = time.Now().Unix()
		history.Entries = append(history.Entries,
			proof.Entry{Time: registry.MillisOf(f.SealAndSnapshot().Time), JWS: rogue.Must(p.Sign(key)).Compact()})
	}
	rogue.Must(f.resolver.store.forCountry(rogue.DefaultCountry, nil).recordRemovals(f.Context(), history, nil))
}

func TestRemovedAccreditationKeyIsRefusedAfterRestore(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup := f.Fork()
		f.proveRemoval()
		f.advance(time.Minute)
		f.restore(backup)
		f.wantEndpoint(endpoint) // the key accredited the provider before it was removed

		// The restored registry signs with the removed key.
		f.advance(DefaultRefresh)
		f.SetVaultStatus(merkle.TypeActive, registry.OrgActive)
		f.publish()
		for range 2 { // before and after a restart
			f.wantEndpoint(string(registry.CountryUnverifiable))
			f.wantError(f.Vault, Unverifiable, "was removed by a policy")
			f.advance(DefaultRefresh)
			f.restart()
		}
	})
}

// Each version of the policy has one accreditation key. The resolver sees three versions, and a restore then loses some of them.
// Until the restored registry has three versions again, the resolver refuses the keys whose removal it has seen.
func TestRemovedKeysAreRefusedUntilPolicyCatchesUp(t *testing.T) {
	t.Parallel()
	s := newStore(NewMemory(0), false).forCountry(rogue.DefaultCountry, nil)
	signer := testkit.Key()
	key := func() jws.Multikey { return testkit.Key().Public().Multikey() }
	first, stolen, next, successor := key(), key(), key(), key()

	for i, step := range []struct {
		held     []jws.Multikey // the keys of the policies that the resolver has cached
		policies []jws.Multikey // the keys of the policies in the node's response
		refused  []jws.Multikey
	}{
		// The resolver sees two policies, and then the third.
		{held: nil, policies: []jws.Multikey{first, stolen}, refused: nil},
		{held: []jws.Multikey{first, stolen}, policies: []jws.Multikey{next}, refused: nil},
		// After the restore, the registry has only two policies: first the original two, then a different second one.
		{held: nil, policies: []jws.Multikey{first, stolen}, refused: []jws.Multikey{first, stolen}},
		{held: nil, policies: []jws.Multikey{first, successor}, refused: []jws.Multikey{first, stolen}},
		// The registry has three policies again.
		{held: []jws.Multikey{first, successor}, policies: []jws.Multikey{successor}, refused: nil},
	} {
		h := &proof.History{From: uint64(len(step.held))}
		p := registry.DefaultPolicy(rogue.DefaultCountry)
		for _, k := range step.policies {
			p.Accreditation = []jws.Multikey{k}
			p.Iat = time.Now().Unix()
			h.Entries = append(h.Entries, proof.Entry{Time: 1, JWS: rogue.Must(p.Sign(signer)).Compact()})
		}

		lastHeld := step.held[max(len(step.held)-1, 0):]
		removed := rogue.Must(s.recordRemovals(t.Context(), h, lastHeld))
		got := slices.Sorted(maps.Keys(removed))
		slices.Sort(step.refused)
		if !slices.Equal(got, step.refused) {
			t.Errorf("step %d: %v are refused, want %v", i, got, step.refused)
		}
	}
}
