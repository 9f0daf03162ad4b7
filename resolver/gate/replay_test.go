package gate_test

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

// A step is a gate's letter and an act on one file: a put of new content, "rm", or "back" with the content of a version.
func TestReplayOfLostVersionsIsOrderIndependent(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		cases := []struct{ kept, lost, want string }{
			{"a:1", "a:2 a:rm b:back2", "1"},
			{"a:1", "a:2 b:rm a:back2 b:rm", ""},
			{"a:1", "a:rm a:2 a:rm b:back2", ""},
			{"a:1", "a:rm b:back1 a:2 a:rm", ""},
			{"a:1", "a:rm b:back1 a:2 b:rm a:back2", "1"},
			{"a:1 a:2", "b:back1 a:3 a:rm a:back3", "1"},
			{"a:1 a:2", "b:back1 a:rm a:3 b:rm b:back3", ""},
			{"a:1 a:rm", "a:2 a:rm b:back2", ""},
			{"a:1 a:rm", "b:back1 a:2 a:rm", ""},
		}
		for _, order := range []string{"ab", "ba"} {
			s, ctx := newJournalScene(t, nil), t.Context()
			gates := map[string]*gate.Gate{"a": s.vault.Gate}
			gates["b"] = s.start("b")
			play := func(name, steps string) {
				for step := range strings.FieldsSeq(steps) {
					at, act, _ := strings.Cut(step, ":")
					s.routeTo(gates[at])
					if version, back := strings.CutPrefix(act, "back"); back {
						for _, d := range must(s.holder().Deleted(ctx)) {
							if d.Name == name && d.Size == int64(version[0]-'0') {
								s.wantReason("", s.holder().Undelete(ctx, d.ID))
							}
						}
					} else if act == "rm" {
						s.wantReason("", s.holder().Delete(ctx, s.path, name))
					} else {
						s.wantReason("", s.put(name, strings.Repeat(act, int(act[0]-'0')))) // its size tells the version
					}
				}
			}
			for i, c := range cases {
				play(string(rune('k'+i)), c.kept)
			}
			rollBack := s.snapshot()
			for i, c := range cases {
				play(string(rune('k'+i)), c.lost)
			}
			s.wantReason("", errors.Join(gates["a"].Close(), gates["b"].Close()))
			rollBack(false)
			for _, journal := range order {
				s.start(string(journal))
			}
			s.checkForRollback()
			for i, c := range cases {
				got, err := s.get(s.holder(), string(rune('k'+i)))
				if c.want == "" && !errors.Is(err, vault.NotFound) || c.want != "" && got != c.want {
					t.Errorf("%s, then lost %s, replayed as %s: got %q, %v; expected %q", c.kept, c.lost, order, got, err, c.want)
				}
			}
		}
	})
}

func TestLateReplayDoesNotUndoNewerDelete(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context()
		a := s.vault.Gate
		b := s.start("b")
		s.wantReason("", s.put("f", "kept"))
		rollBack := s.snapshot()
		s.routeTo(a)
		s.wantReason("", errors.Join(s.put("f", "lost"), s.holder().Delete(ctx, s.path, "f")))
		s.routeTo(b)
		s.undelete("f")
		s.wantReason("", b.Close())
		rollBack(true)
		s.routeTo(a)
		s.checkForRollback()
		s.wantReason("", errors.Join(s.put("f", "newer"), s.holder().Delete(ctx, s.path, "f")))
		s.start("b")
		s.equal(s.fileNames(), "a.txt")
	})
}

func TestRestoreWithoutJournalPostponesPurge(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, withJournal := range []bool{false, true} {
			s, ctx := newJournalScene(t, nil), t.Context()
			s.wantReason("", errors.Join(s.put("back", "x"), s.holder().Delete(ctx, s.path, "back")))
			s.Pass(gate.KeepDeleted - time.Hour)
			var backup bytes.Buffer
			s.wantReason("", errors.Join(s.vault.Gate.Backup(ctx, &backup, true), s.vault.Gate.Close()))
			c := &s.vault.Config
			c.Rows, c.Blobs = nil, nil
			s.Stores(c)
			s.Pass(2 * time.Hour)
			if withJournal {
				must(gate.Restore(ctx, &backup, c.Rows, c.Blobs, bytes.NewReader(must(os.ReadFile(c.Revocations)))))
			} else {
				must(gate.Restore(ctx, &backup, c.Rows, c.Blobs))
			}
			s.wantReason("", s.start("new").Sweep(ctx))
			s.checkForRollback()
			if !withJournal {
				deleted := must(s.holder().Deleted(ctx))
				if len(deleted) != 1 || deleted[0].Until.Sub(s.Now()) < gate.KeepDeleted-3*time.Hour {
					t.Fatalf("deleted: %v; expected one file for four more days", deleted)
				}
				s.Pass(gate.KeepDeleted)
				s.wantReason("", s.vault.Gate.Sweep(ctx))
			}
			s.equal(len(must(s.holder().Deleted(ctx))), 0)
		}
	})
}

func TestRollbackPausesGrantsOnlyIfStoppedGateMayHaveWritten(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, c := range []struct {
			steps string // gate a is running when they begin, and so is b
			want  grant.Reason
		}{
			{"stop look snapshot", ""},
			{"snapshot stop look", ""},
			{"snapshot revoke stop look", grant.Paused},
			{"stop look snapshot start look revoke", grant.Paused},
			{"stop look snapshot start revoke stop look", grant.Paused},
			{"stop look snapshot leave start revoke stop", grant.Paused},
		} {
			s, ctx := newJournalScene(t, nil), t.Context()
			s.Pass(10 * time.Minute) // clients then take the gate's time
			a, revoked, kept := s.vault.Gate, s.giveGrant(nil), s.giveGrant(nil)
			b := s.start("b")
			var rollBack func(bool)
			for step := range strings.FieldsSeq(c.steps) {
				switch step {
				case "snapshot":
					rollBack = s.snapshot()
					s.routeTo(a)
					s.wantReason("", s.put("lost", "x"))
				case "start":
					b = s.start("b")
				case "revoke":
					s.routeTo(b)
					must(s.holder().Revoke(ctx, revoked.Name))
				case "stop":
					s.wantReason("", b.Close())
					b = nil
				case "look":
					s.routeTo(a)
					s.checkForRollback()
				case "leave":
					s.wantReason("", a.Close())
					a = nil
				}
			}
			if b != nil { // it dies: it can write nothing more
				s.rows.full.Store(true)
				s.wantReason("", b.Close())
				s.rows.full.Store(false)
			}
			rollBack(true)
			if a == nil {
				a = s.start("a")
			}
			s.routeTo(a)
			s.checkForRollback()
			if got := grant.ReasonOf(s.read(s.shopSession(kept))); got != c.want || len(s.lostSpans()) != 1 {
				t.Errorf("%s: a read gets %q, and %d spans are lost; expected %q, and one", c.steps, got, len(s.lostSpans()), c.want)
			}
		}
	})
}
