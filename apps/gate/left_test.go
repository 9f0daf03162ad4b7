package gate_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// leave takes Alice's strand out of her passport without telling the gate, as a move from a dead vault does.
func (s *scene) leave() {
	s.alice.Strands = []registry.Digest{}
	s.alice.Update()
}

func TestEraseDoesNotRevokeGrantsThatWereLeftBehind(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		ctx := t.Context()
		journal := filepath.Join(t.TempDir(), "revocations")
		s := &backupScene{scene: newScene(t, func(c *gate.Config) { c.Revocations = journal })}
		left := s.giveGrant(nil)
		revoked := s.giveGrant(nil)
		must(s.holder().Revoke(ctx, revoked.Name))

		s.leave()
		other := s.alice.AddStrand(s.vault, "other", registry.Granted, gatetest.Purchases).Strand.Path
		listed := s.giveGrant(func(c *grant.Content) { c.Paths = []string{other} })
		var backup bytes.Buffer
		s.noError(s.vault.Gate.Backup(ctx, &backup, true))

		check := func() {
			t.Helper()
			s.noError(s.vault.Gate.Sweep(ctx))
			s.wantReason(grant.StrandGone, errOf(s.shopSession(left).Token(ctx)))
			s.wantReason(grant.Revoked, errOf(s.shopSession(revoked).Token(ctx)))
			s.wantReason(grant.Revoked, errOf(s.shopSession(listed).Token(ctx)))
		}
		must(s.vault.Gate.Customers().Erase(ctx, s.alice.ID))
		check()

		// A replay asks no registry, and must come to the same result.
		s.noError(s.vault.Gate.Close())
		s.vault.Config.Rows = nil
		s.vault.Config.Blobs = nil
		s.Stores(&s.vault.Config)
		must(s.restore(backup.Bytes(), string(must(os.ReadFile(journal)))))
		check()

		// The grant never works again, and its company can give it up.
		s.alice.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases)
		s.wantReason(grant.StrandGone, errOf(s.holder().Deposit(ctx, left)))
		must(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee).Revoke(ctx, left.Name))
		s.wantReason(grant.Revoked, errOf(s.shopSession(left).Token(ctx)))
	})
}

func TestEraseRevokesWithoutProofOfActivePassport(t *testing.T) {
	for name, change := range map[string]func(*scene){
		"registry down":   func(s *scene) { s.World.Fail(s.alice.ID, gatetest.Down) },
		"passport closed": func(s *scene) { s.alice.Deactivate() },
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := newScene(t, nil)
				g := s.giveGrant(nil)
				s.leave()
				change(s)

				must(s.vault.Gate.Customers().Erase(t.Context(), s.alice.ID))
				s.wantReason(grant.Revoked, errOf(s.shopSession(g).Token(t.Context())))
			})
		})
	}
}
