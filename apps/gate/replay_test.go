package gate_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Each case is the history of one file, written as GATE:ACTION steps for the gates "a" and "b". "a:2" writes version 2, "a:rm"
// deletes the file, and "a:back2" undeletes version 2. A rollback loses the later steps. Replaying the journals then repeats the
// lost deletes and undeletes, but not the writes.
func TestJournalOrderDoesNotAffectReplayedFile(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		// Versions 2 and 3 cannot be recovered if the rollback loses them. The replay must therefore leave the file at version 1,
		// except in two cases. The file must be absent if the holder deleted version 1 itself, or if the last step was a
		// deletion.
		cases := []struct {
			kept string // the steps before the snapshot
			lost string // the steps after the snapshot, which the rollback loses
			want string // the content after the replay; empty if the file must be deleted
		}{
			{kept: "a:1", lost: "a:2 a:rm b:back2", want: "1"},
			{kept: "a:1", lost: "a:2 b:rm a:back2 b:rm", want: ""},
			{kept: "a:1", lost: "a:rm a:2 a:rm b:back2", want: ""},
			{kept: "a:1", lost: "a:rm b:back1 a:2 a:rm", want: ""},
			{kept: "a:1", lost: "a:rm b:back1 a:2 b:rm a:back2", want: "1"},
			{kept: "a:1 a:2", lost: "b:back1 a:3 a:rm a:back3", want: "1"},
			{kept: "a:1 a:2", lost: "b:back1 a:rm a:3 b:rm b:back3", want: ""},
			{kept: "a:1 a:rm", lost: "a:2 a:rm b:back2", want: ""},
			{kept: "a:1 a:rm", lost: "b:back1 a:2 a:rm", want: ""},
		}
		fileOf := func(caseIndex int) string { return string(rune('k' + caseIndex)) }

		for _, order := range []string{"ab", "ba"} {
			s := newJournalScene(t, nil)
			ctx := t.Context()
			gates := map[string]*gate.Gate{"a": s.vault.Gate}
			gates["b"] = s.start("b")

			play := func(name, steps string) {
				for step := range strings.FieldsSeq(steps) {
					at, act, _ := strings.Cut(step, ":")
					s.routeTo(gates[at])
					if version, back := strings.CutPrefix(act, "back"); back {
						for _, d := range must(s.holder().Deleted(ctx)) {
							if d.Name == name && d.Size == int64(version[0]-'0') {
								s.noError(s.holder().Undelete(ctx, d.ID))
							}
						}
					} else if act == "rm" {
						s.noError(s.holder().Delete(ctx, s.path, name))
					} else {
						s.noError(s.put(name, strings.Repeat(act, int(act[0]-'0')))) // version n has n bytes
					}
				}
			}

			for i, c := range cases {
				play(fileOf(i), c.kept)
			}
			rollBack := s.snapshot()
			for i, c := range cases {
				play(fileOf(i), c.lost)
			}
			s.noError(gates["a"].Close())
			s.noError(gates["b"].Close())
			rollBack(withoutReconnect)
			for _, journal := range order {
				s.start(string(journal))
			}
			s.checkForRollback()

			for i, c := range cases {
				got, err := s.get(s.holder(), fileOf(i))
				asWanted := got == c.want
				if c.want == "" {
					asWanted = errors.Is(err, vault.NotFound)
				}
				if !asWanted {
					t.Errorf("%s, then lost %s, replayed as %s: got %q, %v; want %q", c.kept, c.lost, order, got, err, c.want)
				}
			}
		}
	})
}

func TestLateReplayDoesNotUndoNewerDelete(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		ctx := t.Context()
		a := s.vault.Gate
		b := s.start("b")
		s.noError(s.put("f", "kept"))

		// The store loses a delete at gate "a", and the matching undelete at gate "b".
		rollBack := s.snapshot()
		s.routeTo(a)
		s.noError(s.put("f", "lost"))
		s.noError(s.holder().Delete(ctx, s.path, "f"))
		s.routeTo(b)
		s.undelete("f")
		s.noError(b.Close())
		rollBack(withReconnect)
		s.routeTo(a)
		s.checkForRollback()

		// The holder writes and deletes the file again, before gate "b" replays its undelete.
		s.noError(s.put("f", "newer"))
		s.noError(s.holder().Delete(ctx, s.path, "f"))
		s.start("b")
		s.equal("file names", s.fileNames(), "a.txt")
	})
}

// The missing journal may have recorded an undelete. The gate therefore postpones the purge, so that the holder has time to
// undelete the file again.
func TestRestoreWithoutJournalPostponesPurge(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, withJournal := range []bool{false, true} {
			s := newJournalScene(t, nil)
			ctx := t.Context()
			s.noError(s.put("back", "x"))
			s.noError(s.holder().Delete(ctx, s.path, "back"))
			s.AdvanceClock(gate.KeepDeleted - time.Hour)
			var backup bytes.Buffer
			s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))
			s.noError(s.vault.Gate.Close())

			// Restore when the deleted file is due to be purged.
			c := &s.vault.Config
			c.Rows, c.Blobs = nil, nil
			s.CreateMissingStores(c)
			s.AdvanceClock(2 * time.Hour)
			if withJournal {
				must(gate.Restore(ctx, &backup, c.Rows, c.Blobs,
					gate.RestoreOptions{Journals: []io.Reader{bytes.NewReader(must(os.ReadFile(c.Revocations)))}}))
			} else {
				must(gate.Restore(ctx, &backup, c.Rows, c.Blobs, gate.RestoreOptions{}))
			}

			s.noError(s.start("new").RunMaintenance(ctx))
			s.checkForRollback()
			if !withJournal {
				deleted := must(s.holder().Deleted(ctx))
				if len(deleted) != 1 || deleted[0].Until.Sub(s.Now()) < gate.KeepDeleted-3*time.Hour {
					t.Fatalf("deleted: %v; want one file for four more days", deleted)
				}
				s.AdvanceClock(gate.KeepDeleted)
				s.noError(s.vault.Gate.RunMaintenance(ctx))
			}
			s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 0)
		}
	})
}

// At first, the gates "a" and "b" are both running. The steps "start", "stop" and "revoke" apply to gate "b". The step "look"
// makes gate "a" read the store, and the step "leave" stops gate "a". Finally the store is rolled back to the snapshot, and only
// gate "a" runs.
func TestRollbackPausesGrantsOnlyIfWritesMayBeMissing(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, c := range []struct {
			steps string
			want  grant.Reason // the expected result of a read under a grant that was never revoked
		}{
			// Gate "a" has seen "b" stop, and "b" wrote nothing after the snapshot, so the read succeeds.
			{"stop look snapshot", ""},
			{"snapshot stop look", ""},
			// Gate "b" has revoked a grant after the snapshot, and gate "a" cannot know which.
			{"snapshot revoke stop look", grant.Paused},
			{"stop look snapshot start look revoke", grant.Paused},
			{"stop look snapshot start revoke stop look", grant.Paused},
			{"stop look snapshot leave start revoke stop", grant.Paused},
		} {
			s := newJournalScene(t, nil)
			ctx := t.Context()
			s.AdvanceClock(10 * time.Minute) // an offset this large makes clients use the gate's clock
			a := s.vault.Gate
			revoked := s.giveGrant(nil)
			kept := s.giveGrant(nil)
			b := s.start("b")
			var rollBack func(bool)
			for step := range strings.FieldsSeq(c.steps) {
				switch step {
				case "snapshot":
					rollBack = s.snapshot()
					s.routeTo(a)
					s.noError(s.put("lost", "x"))
				case "start":
					b = s.start("b")
				case "revoke":
					s.routeTo(b)
					must(s.holder().Revoke(ctx, revoked.Name))
				case "stop":
					s.noError(b.Close())
					b = nil
				case "look":
					s.routeTo(a)
					s.checkForRollback()
				case "leave":
					s.noError(a.Close())
					a = nil
				}
			}

			if b != nil { // simulate a crash, in which gate b cannot record its shutdown
				s.rows.full.Store(true)
				s.noError(b.Close())
				s.rows.full.Store(false)
			}

			rollBack(withReconnect)
			if a == nil {
				a = s.start("a")
			}
			s.routeTo(a)
			s.checkForRollback()
			if got := grant.ReasonOf(s.read(s.shopSession(kept))); got != c.want || len(s.lostSpans()) != 1 {
				t.Errorf("%s: a read gets %q, and %d spans are lost; want %q, and one", c.steps, got, len(s.lostSpans()), c.want)
			}
		}
	})
}
