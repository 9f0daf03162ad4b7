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

func TestAssignFolderRequiresActivePassport(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		closed := s.NewPassport()
		closed.Deactivate()
		unreachable := s.NewPassport()
		s.World.SetLookupFault(unreachable.ID, gatetest.RespondUnavailable)

		typo := []byte(s.alice.ID)
		if typo[30] == 'a' {
			typo[30] = 'b'
		} else {
			typo[30] = 'a'
		}

		for id, want := range map[registry.ID]grant.Reason{
			registry.ID(typo): vault.NotFound,
			closed.ID:         vault.NotFound,
			s.shop.ID:         vault.Invalid,
			"anna":            vault.Invalid,
			unreachable.ID:    grant.CountryUnreachable,
		} {
			s.wantReason(want, errOf(s.vault.Gate.AssignFolder(t.Context(), id, "mail", "accounts/1")))
		}

		s.World.SetLookupFault(unreachable.ID, nil)
		s.ExpireCaches()
		s.noError(errOf(s.vault.Gate.AssignFolder(t.Context(), unreachable.ID, "mail", "accounts/1")))
	})
}

// The provider mistakenly assigns Bob's folder to Alice, who then grants access to it. After UnassignFolder, neither Alice nor
// her grantee may reach the folder, and erasing Alice must not delete it.
func TestEraseDoesNotDeleteUnassignedFolder(t *testing.T) {
	for _, folder := range []string{"accounts/1", "bob@example.org"} {
		for _, restored := range []string{"never", "before the erase", "after the erase"} {
			t.Run(filepath.Base(folder)+", restored "+restored, func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) { testUnassign(t, folder, restored) })
			})
		}
	}
}

func testUnassign(t *testing.T, folder, restored string) {
	ctx := t.Context()
	root := t.TempDir()
	journal := filepath.Join(t.TempDir(), "revocations")
	s := &backupScene{scene: newScene(t, func(c *gate.Config) {
		c.Upstream = upstreamOf(t, webDAV(root))
		c.Revocations = journal
	})}
	s.noError(os.MkdirAll(filepath.Join(root, folder), 0o700))
	s.noError(os.WriteFile(filepath.Join(root, folder, "old.txt"), []byte("ten years"), 0o600))

	s.path = must(s.vault.Gate.AssignFolder(ctx, s.alice.ID, "mail", folder)).Path
	s.alice.AddStrand(s.vault, "mail", registry.Granted, gatetest.Purchases)
	shared := s.giveGrant(nil)
	s.equal("the shared file", must(s.get(s.shopSession(shared), "old.txt")), "ten years")
	var backup bytes.Buffer
	s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))

	restore := func() {
		s.noError(s.vault.Gate.Close())
		s.vault.Config.Rows = nil
		s.CreateMissingStores(&s.vault.Config)
		must(s.restore(backup.Bytes(), string(must(os.ReadFile(journal)))))
		s.noError(s.vault.Gate.PromoteRestoredStore(ctx))
		s.ExpireCaches()
	}

	s.noError(s.vault.Gate.UnassignFolder(ctx, folder))
	if restored == "before the erase" {
		restore()
	}
	s.wantReason(grant.Revoked, errOf(s.shopSession(shared).Token(ctx)))
	s.wantReason(grant.NotYours, s.read(s.holder()))
	s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 0)

	must(s.vault.Gate.CustomerManager().Erase(ctx, s.alice.ID))
	if restored == "after the erase" {
		restore()
	}
	s.noError(s.vault.Gate.RunMaintenance(ctx))

	bob := s.NewPassport()
	s.path = must(s.vault.Gate.AssignFolder(ctx, bob.ID, "mail", folder)).Path
	bob.AddStrand(s.vault, "mail", registry.Granted, gatetest.Purchases)
	s.equal("Bob's file", must(s.get(bob.SessionAt(s.vault), "old.txt")), "ten years")
}

func TestUnassignFolderFailsWithoutUpstream(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.wantReason(vault.Invalid, s.vault.Gate.UnassignFolder(t.Context(), s.path))
		s.noError(s.read(s.holder()))
	})
}
