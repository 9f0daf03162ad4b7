package gate_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Each gate keeps a journal outside the shared store, and replays it after a rollback. Here a file was undeleted at gate "b",
// which is now stopped. Only the journal of gate "b" records the undelete, so gate "a" must postpone purging the file.
func TestRollbackPostponesTrashPurgeIfJournalIsMissing(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, replayed := range []bool{true, false} {
			s := newJournalScene(t, nil)
			ctx := t.Context()
			a := s.vault.Gate
			b := s.start("b")
			s.noError(s.put("back", "x"))
			s.noError(s.holder().Delete(ctx, s.path, "back"))
			rollBack := s.snapshot()
			s.undelete("back")
			s.noError(b.Close())
			s.noError(s.routeTo(a).SetCustomerBlocked(ctx, s.alice.ID, false))
			s.noError(a.Close())

			// Roll back when the file is due to be purged, and start only gate "a".
			s.AdvanceClock(gate.KeepDeleted + time.Hour)
			rollBack(withoutReconnect)
			s.noError(s.start("a").RunMaintenance(ctx))
			s.checkForRollback()
			if replayed {
				s.start("b")
				s.equal("content of back", must(s.get(s.holder(), "back")), "x")
				continue
			}

			// If gate "b" never returns, the file is purged after another KeepDeleted.
			s.AdvanceClock(gate.KeepDeleted)
			s.noError(s.vault.Gate.RunMaintenance(ctx))
			s.checkForRollback()
			s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 0)
		}
	})
}

func TestOlderFileVersionIsKeptIfNewerIsLost(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		ctx := t.Context()
		s.noError(s.put("overwritten", "first"))
		s.noError(s.put("deleted", "first"))

		// The rollback loses version 2 of each file. Version 1 survives, unless the holder deleted version 1 itself.
		rollBack := s.snapshot()
		s.noError(s.holder().Delete(ctx, s.path, "deleted"))
		for _, name := range []string{"overwritten", "deleted"} {
			s.noError(s.put(name, "second"))
			s.noError(s.holder().Delete(ctx, s.path, name))
			s.undelete(name)
		}

		rollBack(withReconnect)
		s.checkForRollback()
		s.equal("file names", s.fileNames(), "a.txt overwritten")
	})
}

// Earlier releases wrote the journal before the store, so a crash could leave a revocation only in the journal. They also kept no
// ".seen" file, and did not record the journal's offset in the store.
func TestJournalOfEarlierReleaseCausesNoFalseRollback(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		revoked, live := s.giveGrant(nil), s.giveGrant(nil)
		s.noError(s.vault.Gate.Close())
		rollBack := s.snapshot()
		s.start("old")
		must(s.holder().Revoke(t.Context(), revoked.Name))
		s.noError(s.vault.Gate.Close())
		s.noError(os.Remove(filepath.Join(s.dir, "old.seen")))
		rollBack(withoutReconnect)
		s.start("old")
		s.checkForRollback()
		s.wantReason(grant.Revoked, s.read(s.shopSession(revoked)))
		s.noError(s.read(s.shopSession(live)))
		s.equal("lost spans", len(s.lostSpans()), 0)
	})
}

// loseAFile uploads a file, rolls the store back to before the upload, and makes the gate detect the rollback.
func (s *journalScene) loseAFile() {
	s.AdvanceClock(time.Minute)
	s.checkForRollback()
	rollBack := s.snapshot()
	s.noError(s.put("lost", "x"))
	rollBack(withReconnect)
	s.checkForRollback()
}

// Gate "b" is stopped during the first rollback, and runs alone during the second. Each rollback must be reported as a lost
// period.
func TestEachRollbackIsReportedAsSeparateLoss(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		a := s.vault.Gate
		s.noError(s.start("b").Close())
		s.routeTo(a)
		s.loseAFile()
		s.noError(a.Close())
		s.start("b")
		s.loseAFile()
		s.equal("lost spans", len(s.lostSpans()), 2)
	})
}

func TestSecondGateCannotOpenSameJournal(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		g, err := gate.New(t.Context(), s.vault.Config)
		if err == nil {
			g.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "in use by another gate") {
			t.Fatalf("New with a journal in use: got %v, want a refusal", err)
		}
	})
}

func TestDataLossIsReportedOnlyToAffectedHolders(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		ctx := t.Context()
		bob := s.NewPassport()
		s.loseAFile()

		// Bob has no folder. The gate still reports the loss to him, because he might have had a folder before the rollback. Once
		// he joins as a new customer, the gate stops reporting the loss to him.
		s.equal("Bob's lost spans before he joins", len(must(bob.SessionAt(s.vault).Holder(ctx)).Lost), 1)
		bob.AddStrand(s.vault, "his", registry.Granted)
		s.equal("Bob's lost spans after he joins", len(must(bob.SessionAt(s.vault).Holder(ctx)).Lost), 0)
		s.equal("Alice's lost spans", len(s.lostSpans()), 1)

		// The loss is reported for only 90 days.
		s.AdvanceClock(91 * 24 * time.Hour)
		s.checkForRollback()
		s.equal("Alice's lost spans after 91 days", len(s.lostSpans()), 0)
	})
}
