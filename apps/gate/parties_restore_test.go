package gate_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// afterRegistryRestore runs a test in which the registry is restored from a backup, and loses a change that the gate has seen.
// The gate is not restored. The test calls backUp to back up the registry, and gets a function that restores the backup.
//
// The test runs twice. In one run, the requests after the restore go to the same gate. In the other, they go to a new gate on the
// same store.
func afterRegistryRestore(t *testing.T, test func(s *scene, backUp func() (restore func()))) {
	t.Parallel()
	for _, name := range []string{"same gate", "sibling"} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := sceneIn(gatetest.NewWithRestorableRegistry(t), nil)
				test(s, func() func() {
					backup := s.SnapshotRegistry()
					return func() {
						s.RestoreRegistry(backup)
						s.ExpireCaches()
						if name == "sibling" {
							s.vault.SetHandler(s.vault.StartAnotherGate())
						}
					}
				})
			})
		})
	}
}

// A restore of the registry must not let a stolen key regain access. The gate distrusts the passport until the holder signs a new
// update.
func TestRemovedKeyIsStillRejectedAfterRegistryRestore(t *testing.T) {
	afterRegistryRestore(t, func(s *scene, backUp func() func()) {
		live := s.giveGrant(nil)
		revoked := s.giveGrant(func(c *grant.Content) { c.Nonce = "other" })

		// The registry's backup includes the keys of Alice's phone.
		own := *s.alice.Clone()
		phone := testkit.Key()
		s.alice.Rotation = append(s.alice.Rotation, phone.Public().Multikey())
		stolen := s.alice.AddKey("phone", registry.UseAuth, jws.Ed25519)
		withPhone := *s.alice.Clone()
		restore := backUp()

		// The phone is stolen, and Alice removes its keys. The gate sees the removal before the registry's restore loses it.
		s.alice.Record.Record = own
		s.alice.PublishChanges()
		s.noError(s.read(s.holder()))
		restore()

		// The thief's updates do not make the gate trust the record again. Alice can still revoke.
		s.alice.Record.Record = withPhone
		for range 3 {
			s.alice.PublishChangesWithKey(phone)
		}
		s.wantReason(grant.Unverifiable, errOf(s.vault.Client().As(stolen, vault.ScopeHolder).Token(s.Context())))
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(live)))
		s.noError(errOf(s.holder().Revoke(s.Context(), revoked.Name)))

		// An update by Alice restores the gate's trust.
		s.alice.Record.Record = own
		s.alice.PublishChanges()
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(live)))
	})
}

// The gate trusts a record again once its holder has signed a new update, even if the record's history is shorter than before the
// restore.
func TestRolledBackRecordIsTrustedAfterNextUpdate(t *testing.T) {
	afterRegistryRestore(t, func(s *scene, backUp func() func()) {
		g := s.giveGrant(nil)
		restore := backUp()
		for range 3 {
			s.alice.PublishChanges()
		}
		s.noError(s.read(s.holder()))
		restore()
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(g)))

		// One new update by the holder is enough, although three updates were lost.
		s.alice.PublishChanges()
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(g)))
		s.noError(s.read(s.holder()))
	})
}

// If the registry loses a company's suspension, the gate refuses the company until it is accredited again.
func TestCompanySuspensionSurvivesRegistryRestore(t *testing.T) {
	afterRegistryRestore(t, func(s *scene, backUp func() func()) {
		g := s.giveGrant(nil)
		restore := backUp()
		s.AdvanceClock(time.Minute)
		s.shop.PublishAccreditation(registry.OrgSuspended, 1)
		s.ExpireCaches()
		s.wantReason(grant.GranteeInactive, s.read(s.shopSession(g)))
		restore()

		// An update by the company itself does not lift the suspension that the registry has lost.
		s.shop.PublishChanges()
		s.ExpireCaches()
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(g)))

		// A new accreditation lifts the suspension.
		s.shop.PublishAccreditation(registry.OrgActive, 1)
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(g)))
	})
}

// Unresponsive nodes use up a lookup's whole timeout. The gate must then fall back to its last proof, just as it does for a
// registry that was never restored.
func TestReadsContinueWhileRestoredRegistryTimesOut(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewWithRestorableRegistry(t)
		s := sceneIn(w, func(c *gate.Config) {
			c.Trust = must(resolver.Pinned([]byte(w.TrustFile), w.Node, w.StartRegistryNode(), w.StartRegistryNode()))
			c.Resolver.Timeout = 0 // the gate's defaults
		})
		g := s.giveGrant(nil)
		s.RestoreRegistry(s.SnapshotRegistry())
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(g)))

		w.SetLookupFault(s.alice.ID, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(g)))
	})
}
