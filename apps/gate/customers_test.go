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
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// The method restart closes the gate, and starts another on the same stores with changed settings. It returns the new gate's
// customer API.
func (s *scene) restart(change func(*gate.Config)) *gate.CustomerManager {
	s.noError(s.vault.Gate.Close())
	change(&s.vault.Config)
	s.vault.Gate = s.vault.StartAnotherGate()
	s.vault.SetHandler(s.vault.Gate)
	return s.vault.Gate.CustomerManager()
}

// The method invite creates an invitation that is valid for a day, and returns it with its code.
func (s *scene) invite(profile gate.Profile) (string, gate.Invitation) {
	code, i, err := s.vault.Gate.CustomerManager().Invite(s.Context(), day, profile)
	s.noError(err)
	return code, i
}

func (s *scene) customer() gate.Customer {
	return must(s.vault.Gate.CustomerManager().Get(s.Context(), s.alice.ID))
}

func TestInvitationCanBeRedeemedOrCancelled(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		customers := s.restart(func(c *gate.Config) { c.Invitations = true })
		bob := s.NewPassport()
		profile := gate.Profile{Label: "Bob", Plan: "small", QuotaBytes: 10}
		code, _ := s.invite(profile)

		// A cancelled invitation cannot be redeemed.
		cancelled, other := s.invite(gate.Profile{})
		s.noError(customers.CancelInvitation(ctx, other.ID))
		s.wantReason(vault.NotFound, customers.CancelInvitation(ctx, other.ID))
		s.wantReason(vault.InvitationNeeded, errOf(bob.SessionAt(s.vault).Place(ctx, "a", cancelled)))

		// Bob redeems the first invitation.
		path := must(bob.SessionAt(s.vault).Place(ctx, "a", code)).Path
		list := s.invitations()
		s.equal("invitations", len(list), 1)
		s.equal("status", list[0].Status, "redeemed")
		s.equal("passport", list[0].Passport, bob.ID)
		s.equal("profile", list[0].Profile, profile)
		s.wantReason(vault.Conflict, customers.CancelInvitation(ctx, list[0].ID))

		// The profile's quota applies to Bob alone, and the provider can change it.
		s.wantReason(vault.Quota, bob.SessionAt(s.vault).Put(ctx, path, "b", textUpload("eleven byte")))
		s.noError(s.put("b", "eleven byte"))
		s.noError(customers.UpdateProfile(ctx, bob.ID, func(t *gate.Profile) { t.QuotaBytes = 11 }))
		s.noError(bob.SessionAt(s.vault).Put(ctx, path, "b", textUpload("eleven byte")))
		s.wantReason(vault.Invalid, customers.UpdateProfile(ctx, bob.ID, func(t *gate.Profile) { t.Label = "two\nlines" }))
		s.equal("label", must(customers.Get(ctx, bob.ID)).Label, "Bob")

		// An invitation stored by an earlier release, which has only an expiry time, still works.
		sum := sha256.Sum256([]byte("earlier"))
		s.noError(s.vault.Config.Rows.Update(ctx, func(tx storage.Tx) error {
			return tx.Put("i/"+jws.EncodeBase64(sum[:]), must(cbor.Marshal(s.Now().Add(day).Unix())))
		}))
		s.equal("status", s.invitations()[0].Status, "open")

		carol := s.NewPassport()
		s.noError(errOf(carol.SessionAt(s.vault).Place(ctx, "a", "earlier")))
		s.equal("passport", s.invitations()[0].Passport, carol.ID)
	})
}

func TestRemovedCustomerNeedsANewInvitation(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		ctx := t.Context()
		customers := s.restart(func(c *gate.Config) { c.Invitations = true })
		cancelled, i := s.invite(gate.Profile{})
		rollBack := s.snapshot()
		s.noError(s.vault.Gate.RemoveFolder(ctx, s.path))
		s.noError(customers.CancelInvitation(ctx, i.ID))

		for range 2 { // the second round runs after a rollback and journal replay
			s.equal("status", s.customer().Status, "removed")
			s.wantReason(vault.InvitationNeeded, errOf(s.holder().Place(ctx, "again", "")))
			s.wantReason(vault.InvitationNeeded, errOf(s.holder().Place(ctx, "again", cancelled)))
			s.wantReason(vault.InvitationNeeded, s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
			rollBack(withReconnect)
			s.checkForRollback()
			s.ExpireCaches()
		}

		// With a new invitation, the holder can undelete the old folder.
		code, _ := s.invite(gate.Profile{})
		again := must(s.holder().Place(ctx, "again", code))
		s.noError(s.holder().DeletePlace(ctx, "again", again.Path)) // unlike RemoveFolder, this does not close the account
		s.noError(s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
		s.noError(s.read(s.holder()))
	})
}

// Overwritten versions stay in the trash for four days. Live files and the trash together may use twice the quota, or 70 bytes in
// this test. Alice's a.txt (5 bytes) and six versions of the file "b" (10 bytes each) leave room for only 5 more bytes.
func TestQuotaErrorSaysWhenOldVersionsExpire(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) { c.Limits.Bytes = 35 })
		ctx := t.Context()
		ten := "0123456789"
		for range 6 {
			s.noError(s.put("b", ten))
			s.AdvanceClock(time.Hour)
		}

		// The wait helper expects a quota error that names a time, and returns the error's RetryAfter.
		wait := func(err error) time.Duration {
			s.wantReason(vault.Quota, err)
			refusal, _ := errors.AsType[*grant.Error](err)
			when := s.Now().Add(refusal.RetryAfter).UTC()
			s.contains(refusal.Detail, when.Format("room again from 2006-01-02 15:"))
			return refusal.RetryAfter
		}

		// The first version was overwritten five hours ago, and the last one an hour ago.
		s.equal("wait for 20 bytes", wait(s.put("b", ten+ten)).Round(time.Hour), 4*day-4*time.Hour)
		unsized := vault.Upload{Body: io.MultiReader(strings.NewReader(ten)), Size: -1}
		s.equal("wait for an unknown size", wait(s.holder().Put(ctx, s.path, "b", unsized)).Round(time.Hour), 4*day-3*time.Hour)
		s.AdvanceClock(wait(s.put("b", ten)))
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.noError(s.put("b", ten))

		// The provider can make room at once, by purging the old versions.
		s.wantReason(vault.Quota, s.put("b", ten))
		s.equal("deleted bytes", s.customer().DeletedBytes, int64(50))
		s.noError(s.vault.Gate.CustomerManager().PurgeTrash(ctx, s.alice.ID))
		s.equal("bytes", s.customer().Bytes, int64(15))
		s.equal("deleted bytes", s.customer().DeletedBytes, int64(0))
		s.noError(s.put("b", ten))
	})
}

// checkMonthlyUsage checks the metered usage of an idle month and a busy one. When it is called, Alice's only file must be a.txt.
// Requests may be served by any of the gates.
func checkMonthlyUsage(s *scene, gates ...*gate.Gate) {
	ctx := s.Context()
	large := strings.Repeat("x", 300_000)
	months := func() []gate.Usage {
		s.noError(s.read(s.signedIn(s.holder()))) // adds 5 bytes
		s.vault.WaitForHandlersToReturn()
		var all sync.WaitGroup
		for _, g := range gates {
			all.Go(func() { s.noError(g.RunMaintenance(ctx)) })
		}
		all.Wait()
		return s.customer().Months
	}

	nextMonth := func() string {
		year, month, _ := s.Now().UTC().Date()
		s.AdvanceClock(time.Date(year, month+1, 2, 0, 0, 0, 0, time.UTC).Sub(s.Now()))
		return s.Now().UTC().Format("2006-01")
	}

	months()
	idle := nextMonth()
	s.noError(gates[0].RunMaintenance(ctx))

	// The busy month: 2 uploads and 4 downloads of the large file, 3 appended bytes, and a range of 10 bytes.
	busy := nextMonth()
	s.noError(s.put("b", large))
	s.noError(s.put("b", large))
	shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} }))
	s.noError(errOf(shop.Append(ctx, s.path, textUpload("abc"))))
	for range 4 {
		s.equal("downloaded bytes", len(must(s.get(shop, "b"))), len(large))
	}
	s.send(shop, "HEAD", s.path+"/b", "")
	s.send(shop, "GET", s.path+"/b", "", "Range", "bytes=0-9")
	all := months()

	// a.txt has 5 bytes. In the busy month, Received is 2*300,000 + 3, Peak is Received + 5, and Sent is 4*300,000 + 10 + 5.
	s.equal("idle month", all[len(all)-2], gate.Usage{Month: idle, Peak: 5})
	s.equal("busy month", all[len(all)-1], gate.Usage{Month: busy, Peak: 600_008, Sent: 1_200_015, Received: 600_003})
}

func TestUsageIsMeteredForEachMonth(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		checkMonthlyUsage(s.scene, s.vault.Gate)

		// Traffic that could not be recorded in a full store is recorded later.
		sent := func() int64 {
			all := s.customer().Months
			return all[len(all)-1].Sent
		}

		before := sent()
		holder := s.signedIn(s.holder())
		s.rows.full.Store(true)
		s.noError(s.read(holder))
		s.vault.WaitForHandlersToReturn()
		s.errorIs(s.vault.Gate.RunMaintenance(t.Context()), storage.ErrFull)
		s.rows.full.Store(false)
		s.restart(func(*gate.Config) {})
		s.equal("sent bytes", sent(), before+5)
	})
}

// Maintenance removes a grant and its receipts once KeepGrants has passed since the grant expired. The grant "old" lasts one day.
func TestExpiredGrantsArePrunedWithTheirReceipts(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		old := s.giveGrant(func(c *grant.Content) { c.Exp = c.Iat + 86400 })
		recent := s.giveGrant(nil)
		s.noError(s.read(s.shopSession(old)))
		s.noError(s.read(s.shopSession(recent)))
		s.noError(errOf(s.holder().Revoke(ctx, recent.Name)))

		wantEvents := func(events string) {
			s.Helper()
			s.noError(s.vault.Gate.RunMaintenance(ctx))
			s.equal("holder's receipts", s.events(s.holder()), events) // also checks the chains
			s.equal("shop's receipts", s.events(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)), events)
		}

		s.AdvanceClock(20 * day)
		wantEvents("granted granted read read revoked")
		s.restart(func(c *gate.Config) { c.KeepGrants = 30 * day })
		wantEvents("granted granted read read revoked")

		// After this, the old grant has been expired for more than 30 days.
		s.AdvanceClock(20 * day)
		wantEvents("granted read revoked")
		s.equal("grants", len(must(s.holder().Holder(ctx)).Grants), 1)
		s.wantReason(grant.Expired, errOf(s.holder().Deposit(ctx, old)))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, recent)))
		s.equal("remaining rows", rowsWith(s.vault.Config.Rows, string(old.Name)), "")
	})
}

// rowsWith returns the keys of the rows whose key or value contains the given text, one per line.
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
	gatetest.RunInSynctest(t, func(t *testing.T) {
		rows := must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		t.Cleanup(func() { rows.Close() })
		checkMigration(newJournalScene(t, nil), rows)
	})
}

// checkMigration migrates the gate to the given empty store, and checks that nothing is lost.
func checkMigration(s *journalScene, rows storage.Rows) {
	ctx := s.Context()
	live := s.giveGrant(nil)
	early := s.giveGrant(func(c *grant.Content) { c.Nonce = "e" })
	late := s.giveGrant(func(c *grant.Content) { c.Nonce = "l" })
	s.noError(s.read(s.shopSession(live)))

	// The helper migrate makes a backup, revokes a grant, and fills the new store from the backup and the journal.
	migrate := func(revoked *grant.Grant) (gate.RestoreResult, error) {
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(ctx, &backup, false))
		s.noError(errOf(s.holder().Revoke(ctx, revoked.Name)))
		return gate.MigrateFromBackup(ctx, &backup, rows, nil, s.vault.Config.Revocations)
	}

	if _, err := migrate(live); err == nil || !strings.Contains(err.Error(), "accepted writes") {
		s.Fatalf("Migrate from a writable gate: got %v, want a refusal", err)
	}
	live = s.giveGrant(func(c *grant.Content) { c.Nonce = "k" })
	s.noError(s.read(s.shopSession(live)))

	// A read-only gate rejects every request that needs a write, except revocations.
	customers := s.restart(func(c *gate.Config) { c.ReadOnly = true })
	draft := s.draft()
	draft.Nonce = "new"
	_, _, invited := customers.Invite(ctx, day, gate.Profile{})

	for _, err := range []error{
		s.put("b", "b"),
		s.holder().Delete(ctx, s.path, "a.txt"),
		errOf(s.holder().Place(ctx, "b", "")),
		errOf(s.holder().Deposit(ctx, must(draft.Sign(s.alice.Grant)))),
		s.read(s.shopSession(late)),
		invited,
		customers.PurgeTrash(ctx, s.alice.ID),
		customers.UpdateProfile(ctx, s.alice.ID, func(*gate.Profile) {}),
		errOf(s.vault.Gate.AssignFolder(ctx, s.alice.ID, "b", "b")),
	} {
		s.wantReason(vault.Unavailable, err)
	}

	s.noError(s.read(s.holder()))
	s.noError(s.read(s.shopSession(live))) // this access already has a receipt, so it needs no write
	s.equal("revoked grants", must(migrate(early)).Revoked, 1)
	s.noError(errOf(s.holder().Revoke(ctx, late.Name))) // the old gate still serves requests

	// Both revocations are in effect on the new store.
	s.restart(func(c *gate.Config) {
		c.ReadOnly = false
		c.Rows = rows
	})

	s.ExpireCaches()
	s.wantReason(grant.Revoked, s.read(s.shopSession(early)))
	s.wantReason(grant.Revoked, s.read(s.shopSession(late)))
	s.noError(s.read(s.shopSession(live)))
	s.noError(s.put("b", "b"))
	s.noError(s.vault.Gate.RunMaintenance(ctx))
	s.equal("lost spans", len(s.lostSpans()), 0)
	s.equal("'revoked' receipts", strings.Count(s.events(s.holder()), "revoked"), 3)

	// Two gates then share the new database, and serve requests alternately.
	s.vault.Config.Revocations = filepath.Join(s.dir, "b")
	gates := [2]*gate.Gate{s.vault.Gate, s.vault.StartAnotherGate()}
	s.roundRobin(gates)
	s.noError(errOf(gates[1].CustomerManager().Erase(ctx, s.alice.ID)))
	s.equal("remaining rows", rowsWith(rows, string(s.alice.ID)), "")

	s.alice = s.NewPassport()
	s.path = s.alice.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
	checkMonthlyUsage(s.scene, gates[:]...)
}

// roundRobin sends requests to the two gates in turn.
func (s *scene) roundRobin(gates [2]*gate.Gate) {
	var turn atomic.Int64
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { gates[turn.Add(1)%2].ServeHTTP(w, r) }))
}

// A provider's existing upstream folder may be named after its owner. The strand's path must not reveal that name.
func TestStrandPathDoesNotRevealUpstreamFolderName(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		root := t.TempDir()
		ctx := t.Context()
		s := newUpstreamScene(t, webDAV(root))
		g := s.vault.Gate
		name := "users/annabella@example.org"
		folder := filepath.Join(root, name)
		s.noError(os.MkdirAll(folder, 0o700))
		s.noError(os.WriteFile(filepath.Join(folder, "a.txt"), []byte("hello"), 0o600))
		p := must(g.AssignFolder(ctx, s.alice.ID, "mail", name))
		s.equal("repeated AddFolder", must(g.AssignFolder(ctx, s.alice.ID, "mail", name)), gate.FolderAssignment{Path: p.Path, Folder: name})
		s.notContains(p.Path, "annabella")

		for _, taken := range []string{"users", name, name + "/x"} {
			s.wantReason(vault.Conflict, errOf(g.AssignFolder(ctx, s.NewPassport().ID, "other", taken)))
		}
		for _, wrong := range []string{"", "users/../a@b", "a@b/c/d/e/f", "a@b.acl"} {
			s.wantReason(vault.Invalid, errOf(g.AssignFolder(ctx, s.NewPassport().ID, "other", wrong)))
		}
		s.contains(must(g.AssignFolder(ctx, s.alice.ID, "typo", "users/ana")).Warning, "no folder")

		// The mapped folder works like any other.
		d := must(registry.NewDisclosure(registry.Strand{
			ID:         "mail",
			Provider:   s.vault.ID,
			Path:       p.Path,
			Visibility: registry.Granted,
			Class:      []string{gatetest.Purchases},
		}))

		// Add the strand to the passport. The empty digest means that no strand is replaced.
		s.alice.ReplaceStrand("", d.Digest)
		s.noError(errOf(s.holder().Disclose(ctx, "mail", d.Text)))
		s.path = p.Path
		checkGrantLifecycle(s)
		s.equal("items in the folder", len(must(os.ReadDir(folder))), 2)

		// An erase removes the folder, and every row that contains its name.
		s.noError(errOf(g.CustomerManager().Erase(ctx, s.alice.ID)))
		s.errorIs(errOf(os.Stat(folder)), os.ErrNotExist)
		s.equal("remaining rows", rowsWith(s.vault.Config.Rows, "annabella"), "")
	})
}

func TestGateToleratesCorruptCustomerRows(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		ctx := t.Context()
		g := s.vault.Gate
		bob := s.NewPassport()
		s.noError(errOf(g.AssignFolder(ctx, bob.ID, "mail", "accounts/1")))

		// Corrupt Alice's customer row and one of her usage rows.
		s.noError(s.rows.Update(ctx, func(tx storage.Tx) error {
			holder := string(s.alice.ID)
			return errors.Join(tx.Put("m/"+holder, []byte{0xff}), tx.Put("q/"+holder+"/2020-01", []byte{0xff}))
		}))
		s.noError(g.CustomerManager().ForEachCustomer(ctx, "", func(gate.Customer) error { return nil }))

		// Bob's erase is replayed after a rollback.
		rollBack := s.snapshot()
		s.noError(errOf(g.CustomerManager().Erase(ctx, bob.ID)))
		rollBack(withReconnect)
		s.checkForRollback()
		s.wantReason(vault.NotFound, errOf(g.CustomerManager().Get(ctx, bob.ID)))
		s.noError(s.put("b", "b"))
	})
}

// invitations returns the gate's invitations, oldest first.
func (s *scene) invitations() (all []gate.Invitation) {
	s.noError(s.vault.Gate.CustomerManager().EachInvitation(s.Context(), func(i gate.Invitation) error {
		all = append(all, i)
		return nil
	}))
	slices.SortFunc(all, gate.Invitation.CompareByCreationTime)
	return all
}

// inviteFor creates an invitation that is valid for the given duration, and returns its code.
func (s *scene) inviteFor(valid time.Duration) string {
	code, _, err := s.vault.Gate.CustomerManager().Invite(s.Context(), valid, gate.Profile{})
	s.noError(err)
	return code
}
