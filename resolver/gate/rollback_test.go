package gate_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate"
)

func TestNoPurgeWhileAJournalIsAwaited(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, replayed := range []bool{true, false} {
			s, ctx := newJournalScene(t, nil), t.Context()
			a := s.vault.Gate
			b := s.start("b")
			s.wantReason("", errors.Join(s.put("back", "x"), s.holder().Delete(ctx, s.path, "back")))
			rollBack := s.snapshot()
			s.undelete("back")
			s.wantReason("", errors.Join(b.Close(), s.routeTo(a).Block(ctx, s.alice.ID, false), a.Close()))
			s.Pass(gate.KeepDeleted + time.Hour)
			rollBack(false)
			s.wantReason("", s.start("a").Sweep(ctx))
			s.checkForRollback()
			if replayed {
				s.start("b")
				s.equal(must(s.get(s.holder(), "back")), "x")
				continue
			}
			s.Pass(gate.KeepDeleted)
			s.wantReason("", s.vault.Gate.Sweep(ctx))
			s.checkForRollback()
			s.equal(len(must(s.holder().Deleted(ctx))), 0)
		}
	})
}

func TestUndeleteOfALostVersionKeepsTheOlderOne(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context()
		s.wantReason("", errors.Join(s.put("overwritten", "first"), s.put("deleted", "first")))
		rollBack := s.snapshot()
		s.wantReason("", s.holder().Delete(ctx, s.path, "deleted"))
		for _, name := range []string{"overwritten", "deleted"} {
			s.wantReason("", errors.Join(s.put(name, "second"), s.holder().Delete(ctx, s.path, name)))
			s.undelete(name)
		}
		rollBack(true)
		s.checkForRollback()
		s.equal(s.fileNames(), "a.txt overwritten")
	})
}

// Earlier releases wrote the journal first, kept no stamps, and noted no offset.
func TestUncommittedLegacyRevocationIsNotMistakenForRollback(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		revoked, live := s.giveGrant(nil), s.giveGrant(nil)
		s.wantReason("", s.vault.Gate.Close())
		rollBack := s.snapshot()
		s.start("old")
		must(s.holder().Revoke(t.Context(), revoked.Name))
		s.wantReason("", errors.Join(s.vault.Gate.Close(), os.Remove(filepath.Join(s.dir, "old.seen"))))
		rollBack(false)
		s.start("old")
		s.checkForRollback()
		s.wantReason(grant.Revoked, s.read(s.shopSession(revoked)))
		s.wantReason("", s.read(s.shopSession(live)))
		s.equal(len(s.lostSpans()), 0)
	})
}

// loseAFile takes the store back by one upload.
func (s *journalScene) loseAFile() {
	s.Pass(time.Minute)
	s.checkForRollback()
	rollBack := s.snapshot()
	s.wantReason("", s.put("lost", "x"))
	rollBack(true)
	s.checkForRollback()
}

func TestGateThatMissedARollbackNoticesTheNext(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		a := s.vault.Gate
		s.wantReason("", s.start("b").Close())
		s.routeTo(a)
		s.loseAFile()
		s.wantReason("", a.Close())
		s.start("b")
		s.loseAFile()
		s.equal(len(s.lostSpans()), 2)
	})
}

func TestSecondGateCannotOpenSameJournal(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		g, err := gate.New(t.Context(), s.vault.Config)
		if err == nil {
			g.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "in use by another gate") {
			t.Fatalf("got %v: expected a refusal", err)
		}
	})
}

func TestDataLossIsReportedOnlyToAffectedHolders(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context()
		bob := s.Passport()
		s.loseAFile()
		s.equal(len(must(bob.At(s.vault).Holder(ctx)).Lost), 1) // his only place may be what was lost
		bob.AddStrand(s.vault, "his", registry.Granted)
		s.equal(len(must(bob.At(s.vault).Holder(ctx)).Lost), 0)
		s.equal(len(s.lostSpans()), 1)
		s.Pass(91 * 24 * time.Hour)
		s.checkForRollback()
		s.equal(len(s.lostSpans()), 0)
	})
}
