package gate_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// faultyRows is a store that can go back to a snapshot, and can be full.
type faultyRows struct {
	storage.Rows
	mu    sync.RWMutex
	epoch atomic.Uint64
	full  atomic.Bool
}

func (u *faultyRows) Epoch() uint64 { return u.epoch.Load() }

func (u *faultyRows) View(ctx context.Context, fn func(storage.Reader) error) error {
	u.mu.RLock()
	defer u.mu.RUnlock()
	return u.Rows.View(ctx, fn)
}

func (u *faultyRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	u.mu.RLock()
	defer u.mu.RUnlock()
	return u.Rows.Update(ctx, func(tx storage.Tx) error {
		if u.full.Load() {
			tx = fullTx{tx}
		}
		return fn(tx)
	})
}

type fullTx struct{ storage.Tx }

func (fullTx) Put(string, []byte) error { return storage.ErrFull }

// journalScene is a scene whose gates have journals, on an unsteady store.
type journalScene struct {
	*scene
	rows *faultyRows
	dir  string // of the journals
}

func newJournalScene(t *testing.T, behind *upstream.Vault) *journalScene {
	return journalSceneIn(gatetest.InBubble(t), behind)
}

func journalSceneIn(w *gatetest.World, behind *upstream.Vault) *journalScene {
	t := w.T
	s := &journalScene{dir: t.TempDir(), rows: &faultyRows{Rows: must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))}}
	t.Cleanup(func() { s.rows.Close() })
	s.scene = sceneIn(w, func(c *gate.Config) { c.Rows, c.Upstream, c.Revocations = s.rows, behind, filepath.Join(s.dir, "a") })
	return s
}

// start starts a gate with a journal, and lets it answer.
func (s *journalScene) start(journal string) *gate.Gate {
	s.vault.Config.Revocations = filepath.Join(s.dir, journal)
	return s.routeTo(s.vault.Sibling())
}

func (s *journalScene) routeTo(g *gate.Gate) *gate.Gate {
	s.vault.Gate = g
	s.vault.Serve(g)
	return g
}

// snapshot returns a function that takes the store back to its present state.
func (s *journalScene) snapshot() (rollBack func(newConnection bool)) {
	all := func(r storage.Reader) map[string][]byte {
		rows := map[string][]byte{}
		s.wantReason("", r.Scan("", "", func(key string, value []byte) bool { rows[strings.Clone(key)] = bytes.Clone(value); return true }))
		return rows
	}
	var then map[string][]byte
	s.wantReason("", s.rows.Snapshot(s.Context(), func(r storage.Reader) error { then = all(r); return nil }))
	return func(newConnection bool) {
		s.rows.mu.Lock()
		defer s.rows.mu.Unlock()
		s.wantReason("", s.rows.Rows.Update(s.Context(), func(tx storage.Tx) (err error) {
			for key := range all(tx) {
				err = errors.Join(err, tx.Delete(key))
			}
			for key, value := range then {
				err = errors.Join(err, tx.Put(key, value))
			}
			return err
		}))
		if newConnection {
			s.rows.epoch.Add(1)
		}
	}
}

// checkForRollback lets the gate compare now. It then lets the second pass in which assertions count as too old.
func (s *journalScene) checkForRollback() {
	s.Helper()
	s.wantReason("", errOf(s.vault.Gate.Ready(s.Context())))
	s.Pass(3 * time.Second)
}

// signedIn returns a session that has its token already.
func (s *scene) signedIn(as *vault.Session) *vault.Session {
	must(as.Token(s.Context()))
	return as
}

func (s *scene) lostSpans() []vault.Span { return must(s.holder().Holder(s.Context())).Lost }

func (s *scene) fileNames() string {
	var names []string
	for _, f := range must(s.holder().Files(s.Context(), s.path)) {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

// undelete undeletes the newest version of a file, or a place if name is empty.
func (s *scene) undelete(name string) {
	s.Helper()
	for _, d := range slices.Backward(must(s.holder().Deleted(s.Context()))) {
		if d.Name == name {
			s.wantReason("", s.holder().Undelete(s.Context(), d.ID))
			return
		}
	}
	s.Fatalf("%q cannot be brought back", name)
}

// prepareAllEntryKinds prepares a state. act does one act of each kind, and check expects that all of them hold.
func prepareAllEntryKinds(s *scene) (act, check func()) {
	ctx := s.Context()
	revoked, old, live := s.giveGrant(nil), s.giveGrant(nil), s.giveGrant(nil)
	gone, back := s.alice.AddStrand(s.vault, "gone", registry.Granted).Strand, s.alice.AddStrand(s.vault, "back", registry.Granted).Strand
	for _, name := range []string{"deleted", "rewritten", "unlawful", "unlawful", "undeleted", "again"} {
		s.wantReason("", s.put(name, "first"))
	}
	s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, "undeleted"), s.holder().DeletePlace(ctx, back.ID, back.Path)))
	s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, "again"), s.put("again", "newer than its delete")))
	bob, carol := s.Passport(), s.Passport()
	bob.AddStrand(s.vault, "his", registry.Granted)
	carol.AddStrand(s.vault, "hers", registry.Granted)
	s.wantReason("", s.vault.Gate.Block(ctx, carol.ID, true))
	act = func() {
		must(s.holder().Revoke(ctx, revoked.Name))
		next := s.giveGrant(func(c *grant.Content) { c.Replaces = old.Name })
		must(s.holder().Replace(ctx, old.Name, next))
		s.wantReason("", s.put("rewritten", "second"))
		s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, "deleted"), s.holder().Delete(ctx, s.path, "rewritten")))
		s.undelete("undeleted")
		s.undelete("")
		s.wantReason("", s.holder().DeletePlace(ctx, gone.ID, gone.Path))
		g := s.vault.Gate
		s.wantReason("", errors.Join(g.RemoveFile(ctx, s.path+"/unlawful"), g.Block(ctx, bob.ID, true), g.Block(ctx, carol.ID, false)))
		journal := string(must(os.ReadFile(s.vault.Config.Revocations)))
		for _, secret := range []string{"rewritten", "unlawful", s.path, string(s.alice.ID[15:]), string(bob.ID[15:])} {
			if strings.Contains(journal, secret) {
				s.Errorf("the journal has %s in clear", secret)
			}
		}
	}
	return act, func() {
		s.Helper()
		s.wantReason(grant.Revoked, s.read(s.shopSession(revoked)))
		s.wantReason(grant.Replaced, s.read(s.shopSession(old)))
		s.wantReason("", s.read(s.shopSession(live)))
		s.equal(s.fileNames(), "a.txt again undeleted")
		s.wantReason(vault.Blocked, errOf(bob.At(s.vault).Place(ctx, "more", "")))
		s.wantReason("", errOf(carol.At(s.vault).Place(ctx, "more", "")))
		s.wantReason("", s.holder().Put(ctx, back.Path, "b", textUpload("b")))
		s.wantReason(grant.NotYours, s.holder().Put(ctx, gone.Path, "b", textUpload("b")))
		s.wantReason("", s.vault.Gate.Sweep(ctx))
		for _, events := range []string{"restored read", "restored revoked", "restored replaced"} {
			s.equal(strings.Count(s.events(s.holder()), events), 1)
		}
		deleted := must(s.holder().Deleted(ctx))
		s.equal(slices.ContainsFunc(deleted, func(d vault.Deleted) bool { return d.Name == "unlawful" }), false)
		s.undelete("deleted")
		s.equal(len(s.lostSpans()), 1)
	}
}

func TestJournalIsReplayedAtStartAfterRollback(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, without := range []string{"", "a.seen"} {
			s := newJournalScene(t, nil)
			act, check := prepareAllEntryKinds(s.scene)
			rollBack := s.snapshot()
			act()
			s.wantReason("", s.vault.Gate.Close())
			rollBack(false)
			if without != "" {
				s.wantReason("", os.Remove(filepath.Join(s.dir, without)))
			}
			s.Pass(gate.KeepDeleted - time.Hour)
			s.start("a")
			s.Pass(2 * time.Hour) // a replayed delete can be undone for four fresh days
			check()
		}
	})
}

func TestRestoreReplaysEveryKindOfJournalEntry(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		act, check := prepareAllEntryKinds(s.scene)
		var backup bytes.Buffer
		s.wantReason("", s.vault.Gate.Backup(t.Context(), &backup, true))
		act()
		s.wantReason("", s.vault.Gate.Close())
		c := &s.vault.Config
		c.Rows, c.Blobs = nil, nil
		s.Stores(c)
		journal := must(os.ReadFile(c.Revocations))
		done := must(gate.Restore(t.Context(), &backup, c.Rows, c.Blobs, bytes.NewReader(journal), bytes.NewReader(journal)))
		s.equal([3]int{done.Revoked, done.Replayed, done.Paused}, [3]int{2, 8, 0})
		s.start("a")
		s.checkForRollback()
		check()
	})
}

func TestRunningGateDetectsRollback(t *testing.T) {
	t.Parallel()
	for name, newConnection := range map[string]bool{"at once on a new connection": true, "within a second otherwise": false} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := newJournalScene(t, nil)
				g := s.giveGrant(nil)
				shop := s.shopSession(g)
				s.wantReason("", s.read(shop)) // so that the next read needs no update
				rollBack := s.snapshot()
				must(s.holder().Revoke(t.Context(), g.Name))
				rollBack(newConnection)
				if !newConnection {
					time.Sleep(time.Second)
					synctest.Wait()
				}
				s.wantReason(grant.Revoked, s.read(shop))
			})
		})
	}
}

func TestLostFilesAreReported(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, stopped := range []bool{false, true} {
			s := newJournalScene(t, nil)
			g := s.giveGrant(nil)
			s.Pass(time.Minute)
			s.checkForRollback()
			rollBack, written := s.snapshot(), s.Now()
			s.wantReason("", s.put("lost", "x"))
			if stopped {
				s.wantReason("", s.vault.Gate.Close())
			}
			rollBack(false)
			if stopped {
				s.start("a")
			}
			s.checkForRollback()
			lost := s.lostSpans()
			if len(lost) != 1 || written.Before(lost[0].From) || written.After(lost[0].To) || written.Sub(lost[0].From) > time.Minute {
				t.Fatalf("lost: %v; expected one short span around %v", lost, written)
			}
			s.wantReason("", s.read(s.shopSession(g)))
			s.equal(s.events(s.holder()), "granted restored read")
			s.equal(s.vault.Client().Has(vault.FeatureJournal), true)
		}
	})
}

func TestRestartIsNotMistakenForRollback(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		act, _ := prepareAllEntryKinds(s.scene)
		act()
		s.wantReason("", s.put("deleted", "newer than its delete"))
		s.rows.full.Store(true) // as after a crash, the store lacks the last note
		s.wantReason("", s.vault.Gate.Close())
		s.rows.full.Store(false)
		s.wantReason("", os.Remove(filepath.Join(s.dir, "a.seen")))
		s.wantReason("", s.start("a").Close())
		s.start("a")
		s.equal(len(s.lostSpans()), 0)
		s.equal(s.fileNames(), "a.txt again deleted undeleted")
	})
}

func TestGrantsPauseUntilEachJournalIsReplayed(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context()
		a := s.vault.Gate
		b := s.start("b")
		revoked, confirmed, waiting := s.giveGrant(nil), s.giveGrant(nil), s.giveGrant(nil)
		s.wantReason("", s.put("rewritten", "first"))
		rollBack := s.snapshot()
		must(s.holder().Revoke(ctx, revoked.Name))
		s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, "rewritten"), b.Close()))
		s.routeTo(a)
		s.wantReason("", s.put("lost", "x"))
		rollBack(true)
		s.checkForRollback()

		s.wantReason(grant.Paused, s.read(s.shopSession(revoked)))
		s.wantReason(grant.Paused, s.read(s.shopSession(waiting)))
		s.equal(must(s.holder().Holder(ctx)).Grants[0].Status, "paused")
		must(s.holder().Deposit(ctx, confirmed))
		s.wantReason("", errors.Join(s.read(s.shopSession(confirmed)), s.read(s.shopSession(s.giveGrant(nil))), s.put("rewritten", "newer than its delete")))

		s.start("b")
		s.routeTo(a)
		s.checkForRollback()
		s.wantReason(grant.Revoked, s.read(s.shopSession(revoked)))
		s.wantReason("", s.read(s.shopSession(waiting)))
		s.equal(s.fileNames(), "a.txt rewritten")
		s.equal(strings.Count(s.events(s.holder()), "restored read"), 2)
		s.equal(len(s.lostSpans()), 1)
	})
}

func TestLatestEntryWinsAcrossJournals(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, order := range []string{"ab", "ba"} {
			s, ctx := newJournalScene(t, nil), t.Context()
			gates := map[rune]*gate.Gate{'a': s.vault.Gate}
			gates['b'] = s.start("b")
			s.wantReason("", errors.Join(s.put("back", "x"), s.put("gone", "x"), s.put("unlawful", "x")))
			rollBack := s.snapshot()
			remove := func(name string) { s.wantReason("", s.holder().Delete(ctx, s.path, name)) }
			s.routeTo(gates['a'])
			remove("back")
			remove("gone")
			s.wantReason("", errors.Join(gates['a'].RemoveFile(ctx, s.path+"/unlawful"), gates['a'].Block(ctx, s.alice.ID, true)))
			s.wantReason("", s.routeTo(gates['b']).Block(ctx, s.alice.ID, false))
			s.undelete("back")
			s.undelete("gone")
			s.wantReason("", s.put("unlawful", "another"))
			remove("unlawful")
			s.routeTo(gates['a'])
			remove("gone")
			s.wantReason("", errors.Join(gates['a'].Close(), gates['b'].Close()))
			rollBack(false)
			for _, journal := range order {
				s.start(string(journal))
			}
			s.checkForRollback()
			s.equal(s.fileNames(), "a.txt back")
			s.equal(len(must(s.holder().Deleted(ctx))), 1)
			s.wantReason("", s.put("unblocked", "x"))
		}
	})
}

func TestRevocationHoldsInAFullStore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, restart := range []bool{false, true} {
			s, ctx := newJournalScene(t, nil), t.Context()
			g := s.giveGrant(nil)
			shop, holder := s.signedIn(s.shopSession(g)), s.signedIn(s.holder())
			s.wantReason("", s.read(shop))
			s.rows.full.Store(true)
			s.wantReason(vault.Full, errOf(holder.Revoke(ctx, g.Name)))
			s.wantReason(grant.Revoked, s.read(shop))
			if _, err := s.vault.Gate.Ready(ctx); !errors.Is(err, storage.ErrFull) {
				t.Errorf("ready: %v", err)
			}
			if restart {
				s.wantReason("", s.vault.Gate.Close())
				s.start("a")
				s.wantReason(vault.Full, s.read(shop))
			}
			s.rows.full.Store(false)
			s.checkForRollback()
			s.wantReason("", s.start("b").Sweep(ctx))
			s.wantReason(grant.Revoked, s.read(shop))
			s.equal(s.events(s.holder()), "granted read revoked")
		}
	})
}

func TestDamagedJournalLeavesGrantsPaused(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		first, last := s.giveGrant(nil), s.giveGrant(nil)
		rollBack, path := s.snapshot(), filepath.Join(s.dir, "a")
		must(s.holder().Revoke(t.Context(), first.Name))
		must(s.holder().Revoke(t.Context(), last.Name))
		s.wantReason("", s.vault.Gate.Close())
		rollBack(false)
		s.wantReason("", os.WriteFile(path, bytes.ReplaceAll(must(os.ReadFile(path)), []byte(first.Name), []byte("x"+first.Name[1:])), 0o600))
		s.equal(len(must(s.start("a").Ready(t.Context()))), 1)
		s.checkForRollback()
		s.wantReason(grant.Paused, s.read(s.shopSession(first)))
		s.wantReason(grant.Revoked, s.read(s.shopSession(last)))
	})
}

func TestReplayDeletesNothingAtUpstream(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		root := t.TempDir()
		s := newJournalScene(t, upstreamOf(t, webDAV(root)))
		rollBack, file := s.snapshot(), filepath.Join(root, s.path, "theirs")
		s.wantReason("", s.holder().DeletePlace(t.Context(), "purchases", s.path))
		s.wantReason("", errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600)))
		rollBack(true)
		s.checkForRollback()
		s.equal(len(must(s.holder().Holder(t.Context())).Places), 0)
		s.wantReason("", errOf(os.Stat(file)))
	})
}

func TestRevocationReceiptOfRetiredKeyIsSignedAgain(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		asked, listed := s.giveGrant(nil), s.giveGrant(nil)
		next := s.vault.AddKey("next", registry.UseSign, jws.ES256)
		s.vault.Keys[0].Retired = new(s.Now().Unix())
		s.vault.Update()
		s.Refresh()
		for _, g := range []*grant.Grant{asked, listed} {
			s.wantReason(grant.KeyGone, must(s.holder().Revoke(ctx, g.Name)).Verify(&s.vault.Record.Record))
		}
		s.vault.Config.Key = next.Key
		s.vault.Serve(s.vault.Sibling())
		again := must(s.holder().Revoke(ctx, asked.Name))
		s.wantReason("", again.Verify(&s.vault.Record.Record))
		s.equal(must(s.holder().Revoke(ctx, asked.Name)).Name, again.Name)
		for _, held := range must(s.holder().Holder(ctx)).Grants {
			s.wantReason("", must(grant.ParseReceipt(held.Receipt)).Verify(&s.vault.Record.Record))
		}
	})
}
