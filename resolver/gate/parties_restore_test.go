package gate_test

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// afterRegistryRestore runs a test at the gate that has proved the lost change, and at one that shares only its store.
func afterRegistryRestore(t *testing.T, test func(s *scene, backUp func() (restore func()))) {
	t.Parallel()
	for _, name := range []string{"same gate", "sibling"} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := sceneIn(gatetest.Restorable(t), nil)
				test(s, func() func() {
					backup := s.Backup()
					return func() {
						s.Restore(backup)
						s.Refresh()
						if name == "sibling" {
							s.vault.Serve(s.vault.Sibling())
						}
					}
				})
			})
		})
	}
}

func TestRemovedKeyStaysOutAfterRegistryRestore(t *testing.T) {
	afterRegistryRestore(t, func(s *scene, backUp func() func()) {
		live := s.giveGrant(nil)
		revoked := s.giveGrant(func(c *grant.Content) { c.Nonce = "other" })
		own := *s.alice.Clone()
		phone := testkit.Key()
		s.alice.Rotation = append(s.alice.Rotation, phone.Public().Multikey())
		stolen := s.alice.AddKey("phone", registry.UseAuth, jws.Ed25519)
		withPhone := *s.alice.Clone()
		restore := backUp()

		s.alice.Record.Record = own
		s.alice.Update()
		s.wantReason("", s.read(s.holder()))
		restore()

		s.alice.Record.Record = withPhone
		for range 3 {
			s.alice.UpdateBy(phone)
		}
		s.wantReason(grant.Unverifiable, errOf(s.vault.Client().As(stolen, vault.ScopeHolder).Token(s.Context())))
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(live)))
		s.wantReason("", errOf(s.holder().Revoke(s.Context(), revoked.Name)))

		s.alice.Record.Record = own
		s.alice.Update()
		s.Refresh()
		s.wantReason("", s.read(s.shopSession(live)))
	})
}

func TestShorterRepairIsTakenAfterRegistryRestore(t *testing.T) {
	afterRegistryRestore(t, func(s *scene, backUp func() func()) {
		g := s.giveGrant(nil)
		restore := backUp()
		for range 3 {
			s.alice.Update()
		}
		s.wantReason("", s.read(s.holder()))
		restore()
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(g)))

		s.alice.Update()
		s.Refresh()
		s.wantReason("", s.read(s.shopSession(g)))
		s.wantReason("", s.read(s.holder()))
	})
}

func TestSuspensionHoldsAfterRegistryRestore(t *testing.T) {
	afterRegistryRestore(t, func(s *scene, backUp func() func()) {
		g := s.giveGrant(nil)
		restore := backUp()
		s.Pass(time.Minute)
		s.shop.Accredit(registry.OrgSuspended, 1)
		s.Refresh()
		s.wantReason(grant.GranteeInactive, s.read(s.shopSession(g)))
		restore()

		s.shop.Update()
		s.Refresh()
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(g)))

		s.shop.Accredit(registry.OrgActive, 1)
		s.Refresh()
		s.wantReason("", s.read(s.shopSession(g)))
	})
}
