package gate_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

// restart closes the gate, and starts another with changed settings.
func (s *scene) restart(change func(*gate.Config)) *gate.Customers {
	s.wantReason("", s.vault.Gate.Close())
	change(&s.vault.Config)
	s.vault.Gate = s.vault.Sibling()
	s.vault.Serve(s.vault.Gate)
	return s.vault.Gate.Customers()
}

func (s *scene) invite(profile gate.Profile) (string, gate.Invitation) {
	code, i, err := s.vault.Gate.Customers().Invite(s.Context(), day, profile)
	s.wantReason("", err)
	return code, i
}

func (s *scene) customer() gate.Customer {
	return must(s.vault.Gate.Customers().Get(s.Context(), s.alice.ID))
}

func TestInvitationsGiveProfileAndCanBeCancelled(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		customers, bob := s.restart(func(c *gate.Config) { c.Invitations = true }), s.Passport()
		profile := gate.Profile{Label: "Bob", Plan: "small", QuotaBytes: 10}
		code, _ := s.invite(profile)
		cancelled, other := s.invite(gate.Profile{})
		s.wantReason("", customers.Cancel(ctx, other.ID))
		s.wantReason(vault.NotFound, customers.Cancel(ctx, other.ID))
		s.wantReason(vault.InvitationNeeded, errOf(bob.At(s.vault).Place(ctx, "a", cancelled)))

		path := must(bob.At(s.vault).Place(ctx, "a", code)).Path
		list := must(customers.Invitations(ctx))
		s.equal(len(list), 1)
		s.equal([3]any{list[0].Status, list[0].Passport, list[0].Profile}, [3]any{"redeemed", bob.ID, profile})
		s.wantReason(vault.Conflict, customers.Cancel(ctx, list[0].ID))
		s.wantReason(vault.Quota, bob.At(s.vault).Put(ctx, path, "b", textUpload("eleven byte")))
		s.wantReason("", s.put("b", "eleven byte"))
		s.wantReason("", customers.Change(ctx, bob.ID, func(t *gate.Profile) { t.QuotaBytes = 11 }))
		s.wantReason("", bob.At(s.vault).Put(ctx, path, "b", textUpload("eleven byte")))
		s.wantReason(vault.Invalid, customers.Change(ctx, bob.ID, func(t *gate.Profile) { t.Label = "two\nlines" }))
		s.equal(must(customers.Get(ctx, bob.ID)).Label, "Bob")

		// An earlier release stored only the expiry.
		sum := sha256.Sum256([]byte("earlier"))
		s.wantReason("", s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error {
			return tx.Put("i/"+jws.EncodeBase64(sum[:]), must(cbor.Marshal(s.Now().Add(day).Unix())))
		}))
		s.equal(must(customers.Invitations(ctx))[0].Status, "open")
		carol := s.Passport()
		s.wantReason("", errOf(carol.At(s.vault).Place(ctx, "a", "earlier")))
		s.equal(must(customers.Invitations(ctx))[0].Passport, carol.ID)
	})
}

func TestRemovedCustomerNeedsANewInvitation(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context()
		customers := s.restart(func(c *gate.Config) { c.Invitations = true })
		cancelled, i := s.invite(gate.Profile{})
		rollBack := s.snapshot()
		s.wantReason("", errors.Join(s.vault.Gate.RemovePlace(ctx, s.path), customers.Cancel(ctx, i.ID)))
		for range 2 { // the second time after a replay
			s.equal(s.customer().Status, "removed")
			s.wantReason(vault.InvitationNeeded, errOf(s.holder().Place(ctx, "again", "")))
			s.wantReason(vault.InvitationNeeded, errOf(s.holder().Place(ctx, "again", cancelled)))
			s.wantReason(vault.InvitationNeeded, s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
			rollBack(true)
			s.checkForRollback()
			s.Refresh()
		}
		code, _ := s.invite(gate.Profile{})
		again := must(s.holder().Place(ctx, "again", code))
		s.wantReason("", s.holder().DeletePlace(ctx, "again", again.Path)) // her own deletion removes nobody
		s.wantReason("", s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
		s.wantReason("", s.read(s.holder()))
	})
}

func TestQuotaErrorSaysWhenOldVersionsExpire(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, func(c *gate.Config) { c.Limits.Bytes = 35 }), t.Context()
		ten := "0123456789"
		for range 6 {
			s.wantReason("", s.put("b", ten))
			s.Pass(time.Hour)
		}
		wait := func(err error) time.Duration {
			s.wantReason(vault.Quota, err)
			refusal, _ := errors.AsType[*grant.Error](err)
			when := s.Now().Add(refusal.RetryAfter).UTC()
			s.equal(strings.Contains(refusal.Detail, when.Format("room again from 2006-01-02 15:")), true)
			return refusal.RetryAfter
		}
		// The first version was overwritten five hours ago, and the last one an hour ago.
		s.equal(wait(s.put("b", ten+ten)).Round(time.Hour), 4*day-4*time.Hour)
		unsized := vault.Upload{Body: io.MultiReader(strings.NewReader(ten)), Size: -1}
		s.equal(wait(s.holder().Put(ctx, s.path, "b", unsized)).Round(time.Hour), 4*day-3*time.Hour)
		s.Pass(wait(s.put("b", ten)))
		s.wantReason("", s.vault.Gate.Sweep(ctx))
		s.wantReason("", s.put("b", ten))

		s.wantReason(vault.Quota, s.put("b", ten))
		s.equal(s.customer().DeletedBytes, int64(50))
		s.wantReason("", s.vault.Gate.Customers().Purge(ctx, s.alice.ID))
		s.equal([2]int64{s.customer().Bytes, s.customer().DeletedBytes}, [2]int64{15, 0})
		s.wantReason("", s.put("b", ten))
	})
}

// checkMonthlyUsage expects Alice with only her first file. Requests may reach either gate.
func checkMonthlyUsage(s *scene, gates ...*gate.Gate) {
	ctx, large := s.Context(), strings.Repeat("x", 300_000)
	months := func() []gate.Usage {
		s.wantReason("", s.read(s.signedIn(s.holder()))) // adds 5 bytes
		s.vault.Idle()
		var all sync.WaitGroup
		for _, g := range gates {
			all.Go(func() { s.wantReason("", g.Sweep(ctx)) })
		}
		all.Wait()
		return s.customer().Months
	}
	nextMonth := func() string {
		year, month, _ := s.Now().UTC().Date()
		s.Pass(time.Date(year, month+1, 2, 0, 0, 0, 0, time.UTC).Sub(s.Now()))
		return s.Now().UTC().Format("2006-01")
	}
	months()
	idle := nextMonth()
	s.wantReason("", gates[0].Sweep(ctx))
	busy := nextMonth()
	s.wantReason("", errors.Join(s.put("b", large), s.put("b", large)))
	shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} }))
	s.wantReason("", errOf(shop.Append(ctx, s.path, textUpload("abc"))))
	for range 4 {
		s.equal(len(must(s.get(shop, "b"))), len(large))
	}
	s.send(shop, "HEAD", s.path+"/b", "")
	s.send(shop, "GET", s.path+"/b", "", "Range", "bytes=0-9")
	all := months()
	s.equal([2]gate.Usage(all[len(all)-2:]), [2]gate.Usage{{Month: idle, Peak: 5},
		{Month: busy, Peak: 600_008, Sent: 1_200_015, Received: 600_003}})
}

func TestUsageIsMeteredForEachMonth(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		checkMonthlyUsage(s.scene, s.vault.Gate)
		sent := func() int64 { all := s.customer().Months; return all[len(all)-1].Sent }
		before, holder := sent(), s.signedIn(s.holder())
		s.rows.full.Store(true)
		s.wantReason("", s.read(holder))
		s.vault.Idle()
		s.equal(errors.Is(s.vault.Gate.Sweep(t.Context()), storage.ErrFull), true)
		s.rows.full.Store(false)
		s.restart(func(*gate.Config) {})
		s.equal(sent(), before+5)
	})
}

func TestExpiredGrantsArePrunedWithTheirReceipts(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		old := s.giveGrant(func(c *grant.Content) { c.Exp = c.Iat + 86400 })
		live := s.giveGrant(nil)
		s.wantReason("", errors.Join(s.read(s.shopSession(old)), s.read(s.shopSession(live)), errOf(s.holder().Revoke(ctx, live.Name))))
		both := func(events string) {
			s.Helper()
			s.wantReason("", s.vault.Gate.Sweep(ctx))
			s.equal(s.events(s.holder()), events) // also checks the chains
			s.equal(s.events(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)), events)
		}
		s.Pass(20 * day)
		both("granted granted read read revoked")
		s.restart(func(c *gate.Config) { c.KeepGrants = 30 * day })
		both("granted granted read read revoked")
		s.Pass(20 * day)
		both("granted read revoked")
		s.equal(len(must(s.holder().Holder(ctx)).Grants), 1)
		s.wantReason(grant.Expired, errOf(s.holder().Deposit(ctx, old)))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, live)))
		s.equal(rowsWith(s.vault.Config.Rows, string(old.Name)), "")
	})
}

// rowsWith returns the keys of the rows that have a text in their key or value.
func rowsWith(rows storage.Rows, text string) (keys string) {
	err := rows.Snapshot(context.Background(), func(r storage.Reader) error {
		return r.Scan("", "", func(key string, value []byte) bool {
			if strings.Contains(key, text) || bytes.Contains(value, []byte(text)) {
				keys += key + "\n"
			}
			return true
		})
	})
	return must(keys, err)
}

func TestStoreMigrationLosesNothing(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		rows := must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		t.Cleanup(func() { rows.Close() })
		checkMigration(newJournalScene(t, nil), rows)
	})
}

// checkMigration migrates the gate to an empty store.
func checkMigration(s *journalScene, rows storage.Rows) {
	ctx := s.Context()
	live, early, late := s.giveGrant(nil), s.giveGrant(func(c *grant.Content) { c.Nonce = "e" }),
		s.giveGrant(func(c *grant.Content) { c.Nonce = "l" })
	s.wantReason("", s.read(s.shopSession(live)))
	migrate := func() (gate.Restored, error) {
		var backup bytes.Buffer
		s.wantReason("", s.vault.Gate.Backup(ctx, &backup, false))
		s.wantReason("", errOf(s.holder().Revoke(ctx, map[bool]*grant.Grant{false: live, true: early}[s.vault.Config.ReadOnly].Name)))
		return gate.Migrate(ctx, &backup, rows, nil, bytes.NewReader(must(os.ReadFile(s.vault.Config.Revocations))))
	}
	if _, err := migrate(); err == nil || !strings.Contains(err.Error(), "accepted writes") {
		s.Fatalf("a backup of a gate that takes writes: %v", err)
	}
	live = s.giveGrant(func(c *grant.Content) { c.Nonce = "k" })
	s.wantReason("", s.read(s.shopSession(live)))

	customers := s.restart(func(c *gate.Config) { c.ReadOnly = true })
	draft := s.draft()
	draft.Nonce = "new"
	_, _, invited := customers.Invite(ctx, day, gate.Profile{})
	for _, err := range []error{s.put("b", "b"), s.holder().Delete(ctx, s.path, "a.txt"), errOf(s.holder().Place(ctx, "b", "")),
		errOf(s.holder().Deposit(ctx, must(draft.Sign(s.alice.Grant)))), s.read(s.shopSession(late)), invited, customers.Purge(ctx, s.alice.ID),
		customers.Change(ctx, s.alice.ID, func(*gate.Profile) {}), s.vault.Gate.AddPlace(ctx, s.alice.ID, "b", "b")} {
		s.wantReason(vault.Unavailable, err)
	}
	s.wantReason("", errors.Join(s.read(s.holder()), s.read(s.shopSession(live)))) // that access has its receipt
	s.equal(must(migrate()).Revoked, 1)
	s.wantReason("", errOf(s.holder().Revoke(ctx, late.Name))) // the old gate still serves

	s.restart(func(c *gate.Config) { c.ReadOnly, c.Rows = false, rows })
	s.Refresh()
	s.wantReason(grant.Revoked, s.read(s.shopSession(early)))
	s.wantReason(grant.Revoked, s.read(s.shopSession(late)))
	s.wantReason("", errors.Join(s.read(s.shopSession(live)), s.put("b", "b"), s.vault.Gate.Sweep(ctx)))
	s.equal(len(s.lostSpans()), 0)
	s.equal(strings.Count(s.events(s.holder()), "revoked"), 3)

	// The same database then serves two gates, which take turns.
	s.vault.Config.Revocations = filepath.Join(s.dir, "b")
	gates := [2]*gate.Gate{s.vault.Gate, s.vault.Sibling()}
	s.roundRobin(gates)
	s.wantReason("", errOf(gates[1].Customers().Erase(ctx, s.alice.ID)))
	s.equal(rowsWith(rows, string(s.alice.ID)), "")
	s.alice = s.Passport()
	s.path = s.alice.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
	checkMonthlyUsage(s.scene, gates[:]...)
}

func (s *scene) roundRobin(gates [2]*gate.Gate) {
	var turn atomic.Int64
	s.vault.Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { gates[turn.Add(1)%2].ServeHTTP(w, r) }))
}

func TestMappedFolderGetsRandomPath(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		root, ctx := t.TempDir(), t.Context()
		s := newUpstreamScene(t, webDAV(root))
		g, name := s.vault.Gate, "users/annabella@example.org"
		folder := filepath.Join(root, name)
		s.wantReason("", errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, "a.txt"), []byte("hello"), 0o600)))
		p := must(g.MapPlace(ctx, s.alice.ID, "mail", name))
		s.equal(must(g.MapPlace(ctx, s.alice.ID, "mail", name)), gate.MappedPlace{Path: p.Path, Folder: name})
		s.equal(strings.Contains(p.Path, "annabella"), false)
		for _, taken := range []string{"users", name, name + "/x"} {
			s.wantReason(vault.Conflict, g.AddPlace(ctx, s.shop.ID, "other", taken))
		}
		for _, wrong := range []string{"", "users/../a@b", "a@b/c/d/e/f", "a@b.acl"} {
			s.wantReason(vault.Invalid, g.AddPlace(ctx, s.shop.ID, "other", wrong))
		}
		s.equal(strings.Contains(must(g.MapPlace(ctx, s.alice.ID, "typo", "users/ana")).Warning, "no folder"), true)

		d := must(registry.NewDisclosure(registry.Strand{ID: "mail", Provider: s.vault.ID, Path: p.Path, Visibility: registry.Granted,
			Class: []string{gatetest.Purchases}}))
		s.alice.Swap("", d.Digest)
		s.wantReason("", errOf(s.holder().Disclose(ctx, "mail", d.Text)))
		s.path = p.Path
		checkGrantLifecycle(s)
		s.equal(len(must(os.ReadDir(folder))), 2)
		s.wantReason("", errOf(g.Customers().Erase(ctx, s.alice.ID)))
		s.equal(errors.Is(errOf(os.Stat(folder)), os.ErrNotExist), true)
		s.equal(rowsWith(s.vault.Config.Rows, "annabella"), "")
	})
}

// A gate of an earlier release would take the random path for the folder, and write her files there.
func TestMappedFolderNeedsUpgradedStore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context() // its store counts as shared
		add := func() error { return s.vault.Gate.AddPlace(ctx, s.alice.ID, "mail", "anna@example.org") }
		s.wantReason(vault.Invalid, add())
		s.wantReason("", errors.Join(s.vault.Gate.Upgrade(ctx), add()))
	})
}

func TestBillingAndReplayTolerateCorruptCustomerRows(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newJournalScene(t, nil), t.Context()
		g, bob := s.vault.Gate, s.Passport()
		s.wantReason("", g.AddPlace(ctx, bob.ID, "mail", "accounts/1"))
		s.wantReason("", s.rows.Update(ctx, func(tx storage.Tx) error {
			holder := string(s.alice.ID)
			return errors.Join(tx.Put("m/"+holder, []byte{0xff}), tx.Put("q/"+holder+"/2020-01", []byte{0xff}))
		}))
		s.wantReason("", g.Customers().Each(ctx, func(gate.Customer) error { return nil }))
		rollBack := s.snapshot()
		s.wantReason("", errOf(g.Customers().Erase(ctx, bob.ID)))
		rollBack(true)
		s.checkForRollback()
		s.wantReason(vault.NotFound, errOf(g.Customers().Get(ctx, bob.ID)))
		s.wantReason("", s.put("b", "b"))
	})
}
