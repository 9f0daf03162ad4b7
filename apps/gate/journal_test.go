package gate_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// Each gate appends revocations, deletions and similar changes to a journal, a file outside its store. A restore or a failover
// can roll the store back. The gate then replays its journal, so that none of those changes is undone.

// faultyRows is a store that a test can roll back to a snapshot, or make full.
type faultyRows struct {
	storage.Rows
	mu    sync.RWMutex
	epoch atomic.Uint64
	full  atomic.Bool
}

func (u *faultyRows) Generation() uint64 { return u.epoch.Load() }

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

// journalScene is a scene whose gates have journals, and share one faultyRows. The first gate's journal is named "a".
type journalScene struct {
	*scene
	rows *faultyRows
	dir  string // the directory that holds the journals
}

// newJournalScene returns a journalScene that runs on synctest's clock. The second argument is the upstream that stores the
// files, or nil.
func newJournalScene(t *testing.T, behind *upstream.Client) *journalScene {
	return journalSceneIn(gatetest.NewForSynctest(t), behind)
}

func journalSceneIn(w *gatetest.World, behind *upstream.Client) *journalScene {
	t := w.T
	s := &journalScene{dir: t.TempDir(), rows: &faultyRows{Rows: must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))}}
	t.Cleanup(func() { s.rows.Close() })
	s.scene = sceneIn(w, func(c *gate.Config) {
		c.Rows = s.rows
		c.Upstream = behind
		c.Revocations = filepath.Join(s.dir, "a")
	})
	return s
}

// The method start launches a gate with the named journal, and routes all requests to that gate.
func (s *journalScene) start(journal string) *gate.Gate {
	s.vault.Config.Revocations = filepath.Join(s.dir, journal)
	return s.routeTo(s.vault.StartAnotherGate())
}

func (s *journalScene) routeTo(g *gate.Gate) *gate.Gate {
	s.vault.Gate = g
	s.vault.SetHandler(g)
	return g
}

// Arguments for the function that snapshot returns. They set whether the store reports a new connection, as after a failover.
const (
	withReconnect    = true
	withoutReconnect = false
)

// snapshot saves the store's state, and returns a function that rolls the store back to that state.
func (s *journalScene) snapshot() (rollBack func(newConnection bool)) {
	all := func(r storage.Reader) map[string][]byte {
		rows := map[string][]byte{}
		s.noError(r.Scan("", "", func(key string, value []byte) bool {
			rows[strings.Clone(key)] = bytes.Clone(value)
			return true
		}))
		return rows
	}

	var then map[string][]byte
	s.noError(s.rows.Snapshot(s.Context(), func(r storage.Reader) error {
		then = all(r)
		return nil
	}))
	return func(newConnection bool) {
		s.rows.mu.Lock()
		defer s.rows.mu.Unlock()
		s.noError(s.rows.Rows.Update(s.Context(), func(tx storage.Tx) (err error) {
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

// checkForRollback makes the gate compare the store with its journal immediately. It then advances the clock, because a gate
// rejects client assertions issued in the same second as a rollback.
func (s *journalScene) checkForRollback() {
	s.Helper()
	s.noError(s.vault.Gate.ReadinessChecks(s.Context()).Err())
	s.AdvanceClock(3 * time.Second)
}

// signedIn makes the session fetch its token, and returns the session.
func (s *scene) signedIn(as *vault.Session) *vault.Session {
	must(as.Token(s.Context()))
	return as
}

// lostSpans returns the periods for which the gate tells Alice that writes may be lost.
func (s *scene) lostSpans() []vault.Span { return must(s.holder().Holder(s.Context())).Lost }

// fileNames returns the names of Alice's files, separated by spaces.
func (s *scene) fileNames() string {
	var names []string
	for _, f := range must(s.holder().Files(s.Context(), s.path)) {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

// undelete restores the newest deleted version of a file, or a deleted folder if name is empty.
func (s *scene) undelete(name string) {
	s.Helper()
	for _, d := range slices.Backward(must(s.holder().Deleted(s.Context()))) {
		if d.Name == name {
			s.noError(s.holder().Undelete(s.Context(), d.ID))
			return
		}
	}
	s.Fatalf("%q is not in the list of deleted items", name)
}

// prepareAllEntryKinds sets up grants, files and customers, and returns two functions. The first makes one change of each kind
// that the journal records. The second checks that all those changes have survived a rollback.
func prepareAllEntryKinds(s *scene) (act, check func()) {
	ctx := s.Context()
	revoked, old, live := s.giveGrant(nil), s.giveGrant(nil), s.giveGrant(nil)
	gone := s.alice.AddStrand(s.vault, "gone", registry.Granted).Strand
	back := s.alice.AddStrand(s.vault, "back", registry.Granted).Strand
	for _, name := range []string{"deleted", "rewritten", "unlawful", "unlawful", "undeleted", "again"} {
		s.noError(s.put(name, "first"))
	}
	s.noError(s.holder().Delete(ctx, s.path, "undeleted"))
	s.noError(s.holder().DeletePlace(ctx, back.ID, back.Path))
	s.noError(s.holder().Delete(ctx, s.path, "again"))
	s.noError(s.put("again", "newer than its delete"))
	bob, carol := s.NewPassport(), s.NewPassport()
	bob.AddStrand(s.vault, "his", registry.Granted)
	carol.AddStrand(s.vault, "hers", registry.Granted)
	s.noError(s.vault.Gate.SetCustomerBlocked(ctx, carol.ID, true))

	act = func() {
		must(s.holder().Revoke(ctx, revoked.Name))
		next := s.giveGrant(func(c *grant.Content) { c.Replaces = old.Name })
		must(s.holder().Replace(ctx, old.Name, next))
		s.noError(s.put("rewritten", "second"))
		s.noError(s.holder().Delete(ctx, s.path, "deleted"))
		s.noError(s.holder().Delete(ctx, s.path, "rewritten"))
		s.undelete("undeleted")
		s.undelete("")
		s.noError(s.holder().DeletePlace(ctx, gone.ID, gone.Path))
		g := s.vault.Gate
		s.noError(g.RemoveFile(ctx, s.path+"/unlawful"))
		s.noError(g.SetCustomerBlocked(ctx, bob.ID, true))
		s.noError(g.SetCustomerBlocked(ctx, carol.ID, false))

		// The journal outlives an erase, so it must not name files or passports.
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
		s.noError(s.read(s.shopSession(live)))
		s.equal("file names", s.fileNames(), "a.txt again undeleted")
		s.wantReason(vault.Blocked, errOf(bob.SessionAt(s.vault).Place(ctx, "more", "")))

		s.noError(errOf(carol.SessionAt(s.vault).Place(ctx, "more", "")))
		s.noError(s.holder().Put(ctx, back.Path, "b", textUpload("b")))
		s.wantReason(grant.NotYours, s.holder().Put(ctx, gone.Path, "b", textUpload("b")))
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		for _, events := range []string{"restored read", "restored revoked", "restored replaced"} {
			s.equal("receipts "+events, strings.Count(s.events(s.holder()), events), 1)
		}
		deleted := must(s.holder().Deleted(ctx))
		inTrash := slices.ContainsFunc(deleted, func(d vault.Deleted) bool { return d.Name == "unlawful" })
		s.equal("removed file is in the trash", inTrash, false)
		s.undelete("deleted")
		s.equal("lost spans", len(s.lostSpans()), 1)
	}
}

func TestJournalIsReplayedAtStartAfterRollback(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		// The rollback is detected even without the marker file "a.seen", in which the gate records the store's last state.
		for _, without := range []string{"", "a.seen"} {
			s := newJournalScene(t, nil)
			act, check := prepareAllEntryKinds(s.scene)
			rollBack := s.snapshot()
			act()
			s.noError(s.vault.Gate.Close())
			rollBack(withoutReconnect)
			if without != "" {
				s.noError(os.Remove(filepath.Join(s.dir, without)))
			}

			s.AdvanceClock(gate.KeepDeleted - time.Hour)
			s.start("a")
			s.AdvanceClock(2 * time.Hour) // replaying a deletion restarts the file's four-day period in the trash
			check()
		}
	})
}

func TestRestoreReplaysEveryKindOfJournalEntry(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		act, check := prepareAllEntryKinds(s.scene)
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, true))
		act()
		s.noError(s.vault.Gate.Close())
		c := &s.vault.Config
		c.Rows, c.Blobs = nil, nil
		s.CreateMissingStores(c)
		journal := must(os.ReadFile(c.Revocations))

		// The restore gets the same journal twice, but must count each entry once. act() ended two grants, and made eight other
		// changes.
		done := must(gate.Restore(t.Context(), &backup, c.Rows, c.Blobs,
			gate.RestoreOptions{Journals: []io.Reader{bytes.NewReader(journal), bytes.NewReader(journal)}}))
		s.equal("revoked grants", done.Revoked, 2)
		s.equal("replayed", done.Replayed, 8)
		s.equal("paused grants", done.Paused, 0)

		s.start("a")
		s.checkForRollback()
		check()
	})
}

func TestRunningGateDetectsRollback(t *testing.T) {
	t.Parallel()
	for name, newConnection := range map[string]bool{"at once on a new connection": true, "within a second otherwise": false} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newJournalScene(t, nil)
				g := s.giveGrant(nil)
				shop := s.shopSession(g)
				s.noError(s.read(shop)) // stores the receipt, so that the next read needs no write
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

// Uploads are not in the journal, so a rollback loses them. The gate tells the holder which period was lost, even if the gate was
// stopped during the rollback.
func TestUploadsLostInRollbackAreReportedToHolder(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, stopped := range []bool{false, true} {
			s := newJournalScene(t, nil)
			g := s.giveGrant(nil)
			s.AdvanceClock(time.Minute)
			s.checkForRollback()
			rollBack := s.snapshot()
			written := s.Now()
			s.noError(s.put("lost", "x"))
			if stopped {
				s.noError(s.vault.Gate.Close())
			}

			rollBack(withoutReconnect)
			if stopped {
				s.start("a")
			}
			s.checkForRollback()
			lost := s.lostSpans()
			if len(lost) != 1 {
				t.Fatalf("stopped=%t: got the lost spans %v, want one", stopped, lost)
			}

			coversWrite := !written.Before(lost[0].From) && !written.After(lost[0].To)
			if !coversWrite || written.Sub(lost[0].From) > time.Minute {
				t.Fatalf("stopped=%t: got the lost span %v, want a short one around %v", stopped, lost[0], written)
			}
			s.noError(s.read(s.shopSession(g)))
			s.equal("receipts", s.events(s.holder()), "granted restored read")
			s.equal("has FeatureJournal", s.vault.Client().Has(vault.FeatureJournal), true)
		}
	})
}

func TestRestartIsNotMistakenForRollback(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		act, _ := prepareAllEntryKinds(s.scene)
		act()
		s.noError(s.put("deleted", "newer than its delete"))
		s.rows.full.Store(true) // the final heartbeat cannot be stored, as in a crash
		s.noError(s.vault.Gate.Close())
		s.rows.full.Store(false)
		s.noError(os.Remove(filepath.Join(s.dir, "a.seen")))
		s.noError(s.start("a").Close())
		s.start("a")
		s.equal("lost spans", len(s.lostSpans()), 0)
		s.equal("file names", s.fileNames(), "a.txt again deleted undeleted")
	})
}

func TestGrantsArePausedUntilAllJournalsAreReplayed(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		ctx := t.Context()
		a := s.vault.Gate
		b := s.start("b")
		revoked, confirmed, waiting := s.giveGrant(nil), s.giveGrant(nil), s.giveGrant(nil)
		s.noError(s.put("rewritten", "first"))

		// Gate "b" handles a revocation and stops. Then the store is rolled back.
		rollBack := s.snapshot()
		must(s.holder().Revoke(ctx, revoked.Name))
		s.noError(s.holder().Delete(ctx, s.path, "rewritten"))
		s.noError(b.Close())
		s.routeTo(a)
		s.noError(s.put("lost", "x"))
		rollBack(withReconnect)
		s.checkForRollback()

		// Gate "a" cannot know what the journal of gate "b" contains, so it pauses each grant until the holder deposits it again.
		s.wantReason(grant.Paused, s.read(s.shopSession(revoked)))
		s.wantReason(grant.Paused, s.read(s.shopSession(waiting)))
		s.equal("status", must(s.holder().Holder(ctx)).Grants[0].Status, "paused")
		must(s.holder().Deposit(ctx, confirmed))
		s.noError(s.read(s.shopSession(confirmed)))
		s.noError(s.read(s.shopSession(s.giveGrant(nil))))
		s.noError(s.put("rewritten", "newer than its delete"))

		// Gate "b" returns, and replays its journal.
		s.start("b")
		s.routeTo(a)
		s.checkForRollback()
		s.wantReason(grant.Revoked, s.read(s.shopSession(revoked)))
		s.noError(s.read(s.shopSession(waiting)))
		s.equal("file names", s.fileNames(), "a.txt rewritten")
		s.equal("'restored read' receipts", strings.Count(s.events(s.holder()), "restored read"), 2)
		s.equal("lost spans", len(s.lostSpans()), 1)
	})
}

func TestLatestEntryWinsAcrossJournals(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, order := range []string{"ab", "ba"} {
			s := newJournalScene(t, nil)
			ctx := t.Context()
			gates := map[rune]*gate.Gate{'a': s.vault.Gate}
			gates['b'] = s.start("b")
			s.noError(s.put("back", "x"))
			s.noError(s.put("gone", "x"))
			s.noError(s.put("unlawful", "x"))
			rollBack := s.snapshot()
			remove := func(name string) { s.noError(s.holder().Delete(ctx, s.path, name)) }

			// The two gates undo each other's changes.
			s.routeTo(gates['a'])
			remove("back")
			remove("gone")
			s.noError(gates['a'].RemoveFile(ctx, s.path+"/unlawful"))
			s.noError(gates['a'].SetCustomerBlocked(ctx, s.alice.ID, true))
			s.noError(s.routeTo(gates['b']).SetCustomerBlocked(ctx, s.alice.ID, false))
			s.undelete("back")
			s.undelete("gone")
			s.noError(s.put("unlawful", "another"))
			remove("unlawful")
			s.routeTo(gates['a'])
			remove("gone")

			// Roll back, and replay the journals in the order under test.
			s.noError(gates['a'].Close())
			s.noError(gates['b'].Close())
			rollBack(withoutReconnect)
			for _, journal := range order {
				s.start(string(journal))
			}
			s.checkForRollback()
			s.equal("file names", s.fileNames(), "a.txt back")
			s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 1)
			s.noError(s.put("unblocked", "x"))
		}
	})
}

func TestRevocationTakesEffectWhenStoreIsFull(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, restart := range []bool{false, true} {
			s := newJournalScene(t, nil)
			ctx := t.Context()
			g := s.giveGrant(nil)
			shop := s.signedIn(s.shopSession(g))
			holder := s.signedIn(s.holder())
			s.noError(s.read(shop))

			// The revocation reaches the journal, but not the store.
			s.rows.full.Store(true)
			_, refusal := holder.Revoke(ctx, g.Name)
			s.wantReason(vault.Full, refusal)
			s.equal("the refusal says that it has ended, also at other gates", refusal.(*grant.Error).Ended, false)
			s.wantReason(grant.Revoked, s.read(shop))
			if err := s.vault.Gate.ReadinessChecks(ctx).Err(); !errors.Is(err, storage.ErrFull) {
				t.Errorf("restart=%t: Ready = %v, want %v", restart, err, storage.ErrFull)
			}
			if restart {
				s.noError(s.vault.Gate.Close())
				s.start("a")
				s.wantReason(vault.Full, s.read(shop))
			}

			// Once the store has room, the revocation is stored, so that other gates see it.
			s.rows.full.Store(false)
			s.checkForRollback()
			s.noError(s.start("b").RunMaintenance(ctx))
			s.wantReason(grant.Revoked, s.read(shop))
			s.equal("receipts", s.events(s.holder()), "granted read revoked")
		}
	})
}

// A damaged entry could have been any revocation, so grants stay paused. The intact entries after it still apply.
func TestDamagedJournalLeavesGrantsPaused(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		first, last := s.giveGrant(nil), s.giveGrant(nil)
		rollBack := s.snapshot()
		path := filepath.Join(s.dir, "a")
		must(s.holder().Revoke(t.Context(), first.Name))
		must(s.holder().Revoke(t.Context(), last.Name))
		s.noError(s.vault.Gate.Close())
		rollBack(withoutReconnect)

		s.noError(os.WriteFile(path, bytes.ReplaceAll(must(os.ReadFile(path)), []byte(first.Name), []byte("x"+first.Name[1:])), 0o600))
		s.equal("warnings", len(warningsOf(s.start("a").ReadinessChecks(t.Context()))), 1)
		s.checkForRollback()
		s.wantReason(grant.Paused, s.read(s.shopSession(first)))
		s.wantReason(grant.Revoked, s.read(s.shopSession(last)))
	})
}

// Replaying a folder's deletion must not delete files that were put on the upstream afterwards.
func TestReplayDeletesNothingAtUpstream(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		root := t.TempDir()
		s := newJournalScene(t, upstreamOf(t, webDAV(root)))
		rollBack := s.snapshot()
		file := filepath.Join(root, s.path, "theirs")
		s.noError(s.holder().DeletePlace(t.Context(), "purchases", s.path))
		s.noError(os.MkdirAll(filepath.Dir(file), 0o700))
		s.noError(os.WriteFile(file, nil, 0o600))
		rollBack(withReconnect)
		s.checkForRollback()
		s.equal("places", len(must(s.holder().Holder(t.Context())).Places), 0)
		s.noError(errOf(os.Stat(file)))
	})
}

func TestRevocationReceiptIsSignedAgainAfterKeyIsRetired(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		asked, listed := s.giveGrant(nil), s.giveGrant(nil)

		// The provider retires the gate's key. Revocations still work, but their receipts do not verify.
		next := s.vault.AddKey("next", registry.UseSign, jws.ES256)
		s.vault.Keys[0].Retired = new(s.Now().Unix())
		s.vault.PublishChanges()
		s.ExpireCaches()
		for _, g := range []*grant.Grant{asked, listed} {
			s.wantReason(grant.KeyGone, must(s.holder().Revoke(ctx, g.Name)).Verify(&s.vault.Record.Record))
		}

		// With the new key, the gate re-signs the receipts when a revocation is repeated, or when it lists the grants.
		s.vault.Config.Key = next.Key
		s.vault.SetHandler(s.vault.StartAnotherGate())
		again := must(s.holder().Revoke(ctx, asked.Name))
		s.noError(again.Verify(&s.vault.Record.Record))
		s.equal("name", must(s.holder().Revoke(ctx, asked.Name)).Name, again.Name)

		for _, held := range must(s.holder().Holder(ctx)).Grants {
			s.noError(must(grant.ParseReceipt(held.Receipt)).Verify(&s.vault.Record.Record))
		}
	})
}
