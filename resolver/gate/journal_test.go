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

// unsteady is a store that can go back to a snapshot, and can be full.
type unsteady struct {
	storage.Rows
	mu    sync.RWMutex
	epoch atomic.Uint64
	full  atomic.Bool
}

func (u *unsteady) Epoch() uint64 { return u.epoch.Load() }

func (u *unsteady) View(ctx context.Context, fn func(storage.Reader) error) error {
	u.mu.RLock()
	defer u.mu.RUnlock()
	return u.Rows.View(ctx, fn)
}

func (u *unsteady) Update(ctx context.Context, fn func(storage.Tx) error) error {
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

// journalled is a scene whose gates have journals, on an unsteady store.
type journalled struct {
	*scene
	rows *unsteady
	dir  string // of the journals
}

func newJournalled(t *testing.T, behind *upstream.Vault) *journalled {
	return journalledIn(gatetest.InBubble(t), behind)
}

func journalledIn(w *gatetest.World, behind *upstream.Vault) *journalled {
	t := w.T
	s := &journalled{dir: t.TempDir(), rows: &unsteady{Rows: must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))}}
	t.Cleanup(func() { s.rows.Close() })
	s.scene = sceneIn(w, func(c *gate.Config) { c.Rows, c.Upstream, c.Revocations = s.rows, behind, filepath.Join(s.dir, "a") })
	return s
}

// start starts a gate with a journal, and lets it answer.
func (s *journalled) start(journal string) *gate.Gate {
	s.vault.Config.Revocations = filepath.Join(s.dir, journal)
	return s.use(s.vault.Sibling())
}

func (s *journalled) use(g *gate.Gate) *gate.Gate {
	s.vault.Gate = g
	s.vault.Serve(g)
	return g
}

// snapshot returns a function that takes the store back to its present state.
func (s *journalled) snapshot() (goBack func(newConnection bool)) {
	all := func(r storage.Reader) map[string][]byte {
		rows := map[string][]byte{}
		s.is("", r.Scan("", "", func(key string, value []byte) bool { rows[strings.Clone(key)] = bytes.Clone(value); return true }))
		return rows
	}
	var then map[string][]byte
	s.is("", s.rows.Snapshot(s.Context(), func(r storage.Reader) error { then = all(r); return nil }))
	return func(newConnection bool) {
		s.rows.mu.Lock()
		defer s.rows.mu.Unlock()
		s.is("", s.rows.Rows.Update(s.Context(), func(tx storage.Tx) (err error) {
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

// compared lets the gate compare now. It then lets the second pass in which assertions count as too old.
func (s *journalled) compared() {
	s.Helper()
	s.is("", second(s.vault.Gate.Ready(s.Context())))
	s.Pass(3 * time.Second)
}

// signedIn returns a session that has its token already.
func (s *scene) signedIn(as *vault.Session) *vault.Session {
	must(as.Token(s.Context()))
	return as
}

func (s *scene) lost() []vault.Span { return must(s.holder().Holder(s.Context())).Lost }

func (s *scene) fileNames() string {
	var names []string
	for _, f := range must(s.holder().Files(s.Context(), s.path)) {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

// bringBack undeletes the newest version of a file, or a place if name is empty.
func (s *scene) bringBack(name string) {
	s.Helper()
	for _, d := range slices.Backward(must(s.holder().Deleted(s.Context()))) {
		if d.Name == name {
			s.is("", s.holder().Undelete(s.Context(), d.ID))
			return
		}
	}
	s.Fatalf("%q cannot be brought back", name)
}

// everyAct prepares a state. act does one act of each kind, and check expects that all of them hold.
func everyAct(s *scene) (act, check func()) {
	ctx := s.Context()
	revoked, old, kept := s.give(nil), s.give(nil), s.give(nil)
	gone, back := s.alice.AddStrand(s.vault, "gone", registry.Granted).Strand, s.alice.AddStrand(s.vault, "back", registry.Granted).Strand
	for _, name := range []string{"deleted", "rewritten", "unlawful", "unlawful", "undeleted", "again"} {
		s.is("", s.put(name, "first"))
	}
	s.is("", errors.Join(s.holder().Delete(ctx, s.path, "undeleted"), s.holder().DeletePlace(ctx, back.ID, back.Path)))
	s.is("", errors.Join(s.holder().Delete(ctx, s.path, "again"), s.put("again", "newer than its delete")))
	bob, carol := s.Passport(), s.Passport()
	bob.AddStrand(s.vault, "his", registry.Granted)
	carol.AddStrand(s.vault, "hers", registry.Granted)
	s.is("", s.vault.Gate.Block(ctx, carol.ID, true))
	act = func() {
		must(s.holder().Revoke(ctx, revoked.Name))
		next := s.give(func(c *grant.Content) { c.Replaces = old.Name })
		must(s.holder().Replace(ctx, old.Name, next))
		s.is("", s.put("rewritten", "second"))
		s.is("", errors.Join(s.holder().Delete(ctx, s.path, "deleted"), s.holder().Delete(ctx, s.path, "rewritten")))
		s.bringBack("undeleted")
		s.bringBack("")
		s.is("", s.holder().DeletePlace(ctx, gone.ID, gone.Path))
		g := s.vault.Gate
		s.is("", errors.Join(g.RemoveFile(ctx, s.path+"/unlawful"), g.Block(ctx, bob.ID, true), g.Block(ctx, carol.ID, false)))
		journal := string(must(os.ReadFile(s.vault.Config.Revocations)))
		for _, secret := range []string{"rewritten", "unlawful", s.path, string(s.alice.ID[15:]), string(bob.ID[15:])} {
			if strings.Contains(journal, secret) {
				s.Errorf("the journal has %s in clear", secret)
			}
		}
	}
	return act, func() {
		s.Helper()
		s.is(grant.Revoked, s.read(s.under(revoked)))
		s.is(grant.Replaced, s.read(s.under(old)))
		s.is("", s.read(s.under(kept)))
		s.equal(s.fileNames(), "a.txt again undeleted")
		s.is(vault.Blocked, second(bob.At(s.vault).Place(ctx, "more", "")))
		s.is("", second(carol.At(s.vault).Place(ctx, "more", "")))
		s.is("", s.holder().Put(ctx, back.Path, "b", text("b")))
		s.is(grant.NotYours, s.holder().Put(ctx, gone.Path, "b", text("b")))
		s.is("", s.vault.Gate.Sweep(ctx))
		for _, events := range []string{"restored read", "restored revoked", "restored replaced"} {
			s.equal(strings.Count(s.events(s.holder()), events), 1)
		}
		deleted := must(s.holder().Deleted(ctx))
		s.equal(slices.ContainsFunc(deleted, func(d vault.Deleted) bool { return d.Name == "unlawful" }), false)
		s.bringBack("deleted")
		s.equal(len(s.lost()), 1)
	}
}

func TestAStoreThatWentBackWhileTheGateWasStopped(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, without := range []string{"", "a.seen"} {
			s := newJournalled(t, nil)
			act, check := everyAct(s.scene)
			goBack := s.snapshot()
			act()
			s.is("", s.vault.Gate.Close())
			goBack(false)
			if without != "" {
				s.is("", os.Remove(filepath.Join(s.dir, without)))
			}
			s.Pass(gate.KeepDeleted - time.Hour)
			s.start("a")
			s.Pass(2 * time.Hour) // a replayed delete can be undone for four fresh days
			check()
		}
	})
}

func TestARestoreUndoesNoAct(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalled(t, nil)
		act, check := everyAct(s.scene)
		var backup bytes.Buffer
		s.is("", s.vault.Gate.Backup(t.Context(), &backup, true))
		act()
		s.is("", s.vault.Gate.Close())
		c := &s.vault.Config
		c.Rows, c.Blobs = nil, nil
		s.Stores(c)
		journal := must(os.ReadFile(c.Revocations))
		done := must(gate.Restore(t.Context(), &backup, c.Rows, c.Blobs, bytes.NewReader(journal), bytes.NewReader(journal)))
		s.equal([3]int{done.Revoked, done.Replayed, done.Paused}, [3]int{2, 8, 0})
		s.start("a")
		s.compared()
		check()
	})
}

func TestAStoreThatGoesBackUnderARunningGate(t *testing.T) {
	t.Parallel()
	for name, newConnection := range map[string]bool{"at once on a new connection": true, "within a second otherwise": false} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := newJournalled(t, nil)
				g := s.give(nil)
				shop := s.under(g)
				s.is("", s.read(shop)) // so that the next read needs no update
				goBack := s.snapshot()
				must(s.holder().Revoke(t.Context(), g.Name))
				goBack(newConnection)
				if !newConnection {
					time.Sleep(time.Second)
					synctest.Wait()
				}
				s.is(grant.Revoked, s.read(shop))
			})
		})
	}
}

func TestLostFilesAreReported(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, stopped := range []bool{false, true} {
			s := newJournalled(t, nil)
			g := s.give(nil)
			s.Pass(time.Minute)
			s.compared()
			goBack, written := s.snapshot(), s.Now()
			s.is("", s.put("lost", "x"))
			if stopped {
				s.is("", s.vault.Gate.Close())
			}
			goBack(false)
			if stopped {
				s.start("a")
			}
			s.compared()
			lost := s.lost()
			if len(lost) != 1 || written.Before(lost[0].From) || written.After(lost[0].To) || written.Sub(lost[0].From) > time.Minute {
				t.Fatalf("lost: %v; expected one short span around %v", lost, written)
			}
			s.is("", s.read(s.under(g)))
			s.equal(s.events(s.holder()), "granted restored read")
			s.equal(s.vault.Client().Has(vault.FeatureJournal), true)
		}
	})
}

func TestARestartIsNoRestore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalled(t, nil)
		act, _ := everyAct(s.scene)
		act()
		s.is("", s.put("deleted", "newer than its delete"))
		s.rows.full.Store(true) // as after a crash, the store lacks the last note
		s.is("", s.vault.Gate.Close())
		s.rows.full.Store(false)
		s.is("", os.Remove(filepath.Join(s.dir, "a.seen")))
		s.is("", s.start("a").Close())
		s.start("a")
		s.equal(len(s.lost()), 0)
		s.equal(s.fileNames(), "a.txt again deleted undeleted")
	})
}

func TestGrantsPauseUntilEachJournalIsReplayed(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalled(t, nil), t.Context()
		a := s.vault.Gate
		b := s.start("b")
		revoked, confirmed, waiting := s.give(nil), s.give(nil), s.give(nil)
		s.is("", s.put("rewritten", "first"))
		goBack := s.snapshot()
		must(s.holder().Revoke(ctx, revoked.Name))
		s.is("", errors.Join(s.holder().Delete(ctx, s.path, "rewritten"), b.Close()))
		s.use(a)
		s.is("", s.put("lost", "x"))
		goBack(true)
		s.compared()

		s.is(grant.Paused, s.read(s.under(revoked)))
		s.is(grant.Paused, s.read(s.under(waiting)))
		s.equal(must(s.holder().Holder(ctx)).Grants[0].Status, "paused")
		must(s.holder().Deposit(ctx, confirmed))
		s.is("", errors.Join(s.read(s.under(confirmed)), s.read(s.under(s.give(nil))), s.put("rewritten", "newer than its delete")))

		s.start("b")
		s.use(a)
		s.compared()
		s.is(grant.Revoked, s.read(s.under(revoked)))
		s.is("", s.read(s.under(waiting)))
		s.equal(s.fileNames(), "a.txt rewritten")
		s.equal(strings.Count(s.events(s.holder()), "restored read"), 2)
		s.equal(len(s.lost()), 1)
	})
}

func TestTheLatestActWinsAcrossJournals(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, order := range []string{"ab", "ba"} {
			s, ctx := newJournalled(t, nil), t.Context()
			gates := map[rune]*gate.Gate{'a': s.vault.Gate}
			gates['b'] = s.start("b")
			s.is("", errors.Join(s.put("back", "x"), s.put("gone", "x"), s.put("unlawful", "x")))
			goBack := s.snapshot()
			remove := func(name string) { s.is("", s.holder().Delete(ctx, s.path, name)) }
			s.use(gates['a'])
			remove("back")
			remove("gone")
			s.is("", errors.Join(gates['a'].RemoveFile(ctx, s.path+"/unlawful"), gates['a'].Block(ctx, s.alice.ID, true)))
			s.is("", s.use(gates['b']).Block(ctx, s.alice.ID, false))
			s.bringBack("back")
			s.bringBack("gone")
			s.is("", s.put("unlawful", "another"))
			remove("unlawful")
			s.use(gates['a'])
			remove("gone")
			s.is("", errors.Join(gates['a'].Close(), gates['b'].Close()))
			goBack(false)
			for _, journal := range order {
				s.start(string(journal))
			}
			s.compared()
			s.equal(s.fileNames(), "a.txt back")
			s.equal(len(must(s.holder().Deleted(ctx))), 1)
			s.is("", s.put("unblocked", "x"))
		}
	})
}

func TestARevocationHoldsInAFullStore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, restart := range []bool{false, true} {
			s, ctx := newJournalled(t, nil), t.Context()
			g := s.give(nil)
			shop, holder := s.signedIn(s.under(g)), s.signedIn(s.holder())
			s.is("", s.read(shop))
			s.rows.full.Store(true)
			s.is(vault.Full, second(holder.Revoke(ctx, g.Name)))
			s.is(grant.Revoked, s.read(shop))
			if _, err := s.vault.Gate.Ready(ctx); !errors.Is(err, storage.ErrFull) {
				t.Errorf("ready: %v", err)
			}
			if restart {
				s.is("", s.vault.Gate.Close())
				s.start("a")
				s.is(vault.Full, s.read(shop))
			}
			s.rows.full.Store(false)
			s.compared()
			s.is("", s.start("b").Sweep(ctx))
			s.is(grant.Revoked, s.read(shop))
			s.equal(s.events(s.holder()), "granted read revoked")
		}
	})
}

func TestADamagedJournalLeavesGrantsPaused(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalled(t, nil)
		first, last := s.give(nil), s.give(nil)
		goBack, path := s.snapshot(), filepath.Join(s.dir, "a")
		must(s.holder().Revoke(t.Context(), first.Name))
		must(s.holder().Revoke(t.Context(), last.Name))
		s.is("", s.vault.Gate.Close())
		goBack(false)
		s.is("", os.WriteFile(path, bytes.ReplaceAll(must(os.ReadFile(path)), []byte(first.Name), []byte("x"+first.Name[1:])), 0o600))
		s.equal(len(must(s.start("a").Ready(t.Context()))), 1)
		s.compared()
		s.is(grant.Paused, s.read(s.under(first)))
		s.is(grant.Revoked, s.read(s.under(last)))
	})
}

func TestAReplayLeavesAnUpstreamAlone(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		root := t.TempDir()
		s := newJournalled(t, upstreamOf(t, webDAV(root)))
		goBack, file := s.snapshot(), filepath.Join(root, s.path, "theirs")
		s.is("", s.holder().DeletePlace(t.Context(), "purchases", s.path))
		s.is("", errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600)))
		goBack(true)
		s.compared()
		s.equal(len(must(s.holder().Holder(t.Context())).Places), 0)
		s.is("", second(os.Stat(file)))
	})
}

func TestAnEndingOfAnEndedKeyIsSignedAgain(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		asked, listed := s.give(nil), s.give(nil)
		next := s.vault.AddKey("next", registry.UseSign, jws.ES256)
		s.vault.Keys[0].Retired = new(s.Now().Unix())
		s.vault.Update()
		s.Refresh()
		for _, g := range []*grant.Grant{asked, listed} {
			s.is(grant.KeyGone, must(s.holder().Revoke(ctx, g.Name)).Verify(&s.vault.Record.Record))
		}
		s.vault.Config.Key = next.Key
		s.vault.Serve(s.vault.Sibling())
		again := must(s.holder().Revoke(ctx, asked.Name))
		s.is("", again.Verify(&s.vault.Record.Record))
		s.equal(must(s.holder().Revoke(ctx, asked.Name)).Name, again.Name)
		for _, held := range must(s.holder().Holder(ctx)).Grants {
			s.is("", must(grant.ParseReceipt(held.Receipt)).Verify(&s.vault.Record.Record))
		}
	})
}
