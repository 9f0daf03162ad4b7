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
			s, ctx := newJournalled(t, nil), t.Context()
			a := s.vault.Gate
			b := s.start("b")
			s.is("", errors.Join(s.put("back", "x"), s.holder().Delete(ctx, s.path, "back")))
			goBack := s.snapshot()
			s.bringBack("back")
			s.is("", errors.Join(b.Close(), s.use(a).Block(ctx, s.alice.ID, false), a.Close()))
			s.Pass(gate.KeepDeleted + time.Hour)
			goBack(false)
			s.is("", s.start("a").Sweep(ctx))
			s.compared()
			if replayed {
				s.start("b")
				s.equal(must(s.get(s.holder(), "back")), "x")
				continue
			}
			s.Pass(gate.KeepDeleted)
			s.is("", s.vault.Gate.Sweep(ctx))
			s.compared()
			s.equal(len(must(s.holder().Deleted(ctx))), 0)
		}
	})
}

func TestAnUndeleteOfALostVersionKeepsTheOlderOne(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalled(t, nil), t.Context()
		s.is("", errors.Join(s.put("overwritten", "first"), s.put("deleted", "first")))
		goBack := s.snapshot()
		s.is("", s.holder().Delete(ctx, s.path, "deleted"))
		for _, name := range []string{"overwritten", "deleted"} {
			s.is("", errors.Join(s.put(name, "second"), s.holder().Delete(ctx, s.path, name)))
			s.bringBack(name)
		}
		goBack(true)
		s.compared()
		s.equal(s.fileNames(), "a.txt overwritten")
	})
}

// Earlier releases wrote the journal first, kept no stamps, and noted no offset.
func TestAnUnansweredRevocationOfAnEarlierReleaseIsNoRollback(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalled(t, nil)
		revoked, kept := s.give(nil), s.give(nil)
		s.is("", s.vault.Gate.Close())
		goBack := s.snapshot()
		s.start("old")
		must(s.holder().Revoke(t.Context(), revoked.Name))
		s.is("", errors.Join(s.vault.Gate.Close(), os.Remove(filepath.Join(s.dir, "old.seen"))))
		goBack(false)
		s.start("old")
		s.compared()
		s.is(grant.Revoked, s.read(s.under(revoked)))
		s.is("", s.read(s.under(kept)))
		s.equal(len(s.lost()), 0)
	})
}

// loseAFile takes the store back by one upload.
func (s *journalled) loseAFile() {
	s.Pass(time.Minute)
	s.compared()
	goBack := s.snapshot()
	s.is("", s.put("lost", "x"))
	goBack(true)
	s.compared()
}

func TestAGateThatMissedARollbackNoticesTheNext(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalled(t, nil)
		a := s.vault.Gate
		s.is("", s.start("b").Close())
		s.use(a)
		s.loseAFile()
		s.is("", a.Close())
		s.start("b")
		s.loseAFile()
		s.equal(len(s.lost()), 2)
	})
}

func TestAJournalServesOneGate(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalled(t, nil)
		g, err := gate.New(t.Context(), s.vault.Config)
		if err == nil {
			g.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "in use by another gate") {
			t.Fatalf("got %v: expected a refusal", err)
		}
	})
}

func TestLostSpansAreShownToThoseWhomTheyConcern(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalled(t, nil), t.Context()
		bob := s.Passport()
		s.loseAFile()
		s.equal(len(must(bob.At(s.vault).Holder(ctx)).Lost), 1) // his only place may be what was lost
		bob.AddStrand(s.vault, "his", registry.Granted)
		s.equal(len(must(bob.At(s.vault).Holder(ctx)).Lost), 0)
		s.equal(len(s.lost()), 1)
		s.Pass(91 * 24 * time.Hour)
		s.compared()
		s.equal(len(s.lost()), 0)
	})
}
