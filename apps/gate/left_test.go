package gate_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// The method leave removes Alice's strand from her passport without telling the gate. A wallet does the same when it moves a
// strand away from an unreachable vault.
func (s *scene) leave() {
	s.alice.Strands = []registry.Digest{}
	s.alice.PublishChanges()
}

func TestEraseDoesNotRevokeGrantsOnMovedStrand(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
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
		s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))

		check := func() {
			t.Helper()
			s.noError(s.vault.Gate.RunMaintenance(ctx))
			s.wantReason(grant.StrandGone, errOf(s.shopSession(left).Token(ctx)))
			s.wantReason(grant.Revoked, errOf(s.shopSession(revoked).Token(ctx)))
			s.wantReason(grant.Revoked, errOf(s.shopSession(listed).Token(ctx)))
		}
		must(s.vault.Gate.CustomerManager().Erase(ctx, s.alice.ID))
		check()

		// A journal replay must reach the same result, although it does not query the registry.
		s.noError(s.vault.Gate.Close())
		s.vault.Config.Rows = nil
		s.vault.Config.Blobs = nil
		s.CreateMissingStores(&s.vault.Config)
		must(s.restore(backup.Bytes(), string(must(os.ReadFile(journal)))))
		check()

		// The grant never works again, even if the strand is added back. Its company can revoke it.
		s.alice.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases)
		s.wantReason(grant.StrandGone, errOf(s.holder().Deposit(ctx, left)))
		must(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee).Revoke(ctx, left.Name))
		s.wantReason(grant.Revoked, errOf(s.shopSession(left).Token(ctx)))
	})
}

// The map "removals" holds the ways in which a provider can remove Alice's folder.
var removals = map[string]func(*scene) error{
	"place remove":   func(s *scene) error { return s.vault.Gate.RemoveFolder(s.Context(), s.path) },
	"customer erase": func(s *scene) error { return errOf(s.vault.Gate.CustomerManager().Erase(s.Context(), s.alice.ID)) },
}

// The map "whereabouts" describes what Alice may have done before her folder is removed. Each entry has the error reason that the
// shop must get when using her grant after the removal.
var whereabouts = map[string]struct {
	act  func(*scene)
	want grant.Reason
}{
	"stayed": {func(*scene) {}, grant.Revoked},
	"left":   {(*scene).leave, grant.StrandGone},
	"left and closed": {func(s *scene) {
		s.leave()
		s.alice.Deactivate()
	}, grant.Revoked},
}

func TestFolderRemovalRevokesGrantsUnlessHolderHasMoved(t *testing.T) {
	for removal, remove := range removals {
		for name, c := range whereabouts {
			t.Run(removal+", "+name, func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) {
					s := newScene(t, nil)
					g := s.giveGrant(nil)
					c.act(s)

					s.noError(remove(s))
					s.wantReason(c.want, errOf(s.shopSession(g).Token(t.Context())))
				})
			})
		}
	}
}

func TestGrantSurvivesRemovalOfOneMovedFolder(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		other := s.alice.AddStrand(s.vault, "other", registry.Granted, gatetest.Purchases)
		g := s.giveGrant(func(c *grant.Content) { c.Paths = []string{s.path, other.Strand.Path} })
		s.alice.Strands = []registry.Digest{other.Digest}
		s.alice.PublishChanges()

		s.noError(s.vault.Gate.RemoveFolder(t.Context(), s.path))
		s.noError(errOf(s.shopSession(g).Token(t.Context())))
		s.noError(s.vault.Gate.RemoveFolder(t.Context(), other.Strand.Path))
		s.wantReason(grant.Revoked, errOf(s.shopSession(g).Token(t.Context())))
	})
}

func TestFolderRemovalNeedsRegistryOnlyForActiveGrants(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := s.giveGrant(nil)
		s.World.SetLookupFault(s.alice.ID, gatetest.RespondUnavailable)

		s.wantReason(grant.CountryUnreachable, s.vault.Gate.RemoveFolder(t.Context(), s.path))
		s.noError(s.read(s.shopSession(g)))

		must(s.holder().Revoke(t.Context(), g.Name))
		s.noError(s.vault.Gate.RemoveFolder(t.Context(), s.path))
	})
}

// wantErasing checks that Alice's erasure is half done: her files are deleted, but her grant has not ended.
func (s *scene) wantErasing(g *grant.Grant) {
	s.Helper()
	s.noError(s.vault.Gate.RunMaintenance(s.Context()))
	c := must(s.vault.Gate.CustomerManager().Get(s.Context(), s.alice.ID))
	s.equal("status", c.Status, "erasing")
	s.equal("files", c.Files, int64(0))
	s.equal("bytes", c.Bytes+c.DeletedBytes, int64(0))
	s.equal("blobs", countBlobs(s), 0)

	if err := errOf(s.shopSession(g).Token(s.Context())); err == nil || errors.Is(err, grant.Revoked) {
		s.Errorf("a token request got %v, want a refusal that does not end the grant", err)
	}
}

func countBlobs(s *scene) (n int) {
	s.noError(s.vault.Config.Blobs.ListFrom(s.Context(), "", func(string, string) error {
		n++
		return nil
	}))
	return n
}

func TestEraseEndsGrantsAfterRegistryRecovers(t *testing.T) {
	for _, restored := range []string{"never", "from before the erase", "from during the erase"} {
		for name, c := range whereabouts {
			t.Run(name+", restored "+restored, func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) {
					ctx := t.Context()
					journal := filepath.Join(t.TempDir(), "revocations")
					s := &backupScene{scene: newScene(t, func(c *gate.Config) { c.Revocations = journal })}
					g := s.giveGrant(nil)
					s.noError(s.put("a.txt", "the earlier version is in the trash"))
					var before, during bytes.Buffer
					s.noError(s.vault.Gate.WriteBackup(ctx, &before, true))

					c.act(s.scene)
					s.World.SetLookupFault(s.alice.ID, gatetest.RespondUnavailable)
					if done := must(s.vault.Gate.CustomerManager().BeginErase(ctx, s.alice.ID)); done.GrantsPending == nil {
						t.Errorf("got %+v, want GrantsPending", done)
					}
					s.wantErasing(g)
					s.noError(s.vault.Gate.WriteBackup(ctx, &during, true))

					backups := map[string][]byte{"from before the erase": before.Bytes(), "from during the erase": during.Bytes()}
					if backup := backups[restored]; backup != nil {
						s.noError(s.vault.Gate.Close())
						s.vault.Config.Rows = nil
						s.vault.Config.Blobs = nil
						s.CreateMissingStores(&s.vault.Config)
						must(s.restore(backup, string(must(os.ReadFile(journal)))))
					}
					s.AdvanceClock(2 * time.Minute)
					s.wantErasing(g)

					s.World.SetLookupFault(s.alice.ID, nil)
					s.AdvanceClock(time.Minute)
					s.noError(s.vault.Gate.RunMaintenance(ctx))
					s.wantReason(c.want, errOf(s.shopSession(g).Token(ctx)))
					s.wantReason(vault.NotFound, errOf(s.vault.Gate.CustomerManager().Get(ctx, s.alice.ID)))
				})
			})
		}
	}
}

// noCountry trusts no registry.
type noCountry struct{ resolver.Trust }

func (noCountry) Registry(context.Context, registry.Country) (resolver.Registry, error) {
	return resolver.Registry{}, &resolver.Error{Kind: resolver.Untrusted}
}

func TestEraseFinishesIfHoldersRegistryIsUntrusted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := s.giveGrant(nil)
		trust := s.vault.Config.Trust

		customers := s.restart(func(c *gate.Config) { c.Trust = noCountry{trust} })
		s.wantReason(grant.CountryUnreachable, s.vault.Gate.RemoveFolder(t.Context(), s.path))
		s.noError(errOf(customers.Erase(t.Context(), s.alice.ID)))
		s.wantReason(vault.NotFound, errOf(customers.Get(t.Context(), s.alice.ID)))

		s.restart(func(c *gate.Config) { c.Trust = trust })
		s.wantReason(grant.StrandGone, errOf(s.shopSession(g).Token(t.Context())))
	})
}

// An erasure waits only while the registry is unreachable. If the registry responds without a valid proof, the erasure disables
// the grants at this vault. It does not revoke them, because a revocation would make companies delete their data.
func TestEraseFinishesDespiteInvalidRegistryProof(t *testing.T) {
	loseChange := func(s *scene) {
		backup := s.SnapshotRegistry()
		s.alice.AddStrand(s.vault, "travel", registry.Granted, gatetest.Purchases)
		s.RestoreRegistry(backup)
	}
	for name, c := range map[string]struct {
		world func(testing.TB) *gatetest.World
		fault func(*scene)
	}{
		"a restore has lost a change":  {gatetest.NewWithRestorableRegistry, loseChange},
		"the trust file lacks the log": {gatetest.NewForSynctest, loseChange},
		"a wrong proof":                {gatetest.NewForSynctest, func(s *scene) { s.World.SetLookupFault(s.alice.ID, gatetest.RespondNotFoundWithoutProof) }},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := sceneIn(c.world(t), nil)
				g := s.giveGrant(nil)
				c.fault(s)
				s.ExpireCaches()

				customers := s.vault.Gate.CustomerManager()
				s.noError(errOf(customers.Erase(t.Context(), s.alice.ID)))
				s.wantReason(vault.NotFound, errOf(customers.Get(t.Context(), s.alice.ID)))
				if err := errOf(s.shopSession(g).Token(t.Context())); err == nil || errors.Is(err, grant.Revoked) {
					t.Errorf("a token request got %v, want a refusal that does not end the grant", err)
				}
			})
		})
	}
}
