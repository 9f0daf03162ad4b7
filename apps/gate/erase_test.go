package gate_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// storeAllIn configures a gate to keep its store, files, cache and log in one directory.
func storeAllIn(t *testing.T, data string, c *gate.Config) {
	rows := must(boltdb.Open(filepath.Join(data, "gate.db")))
	blobs := must(dir.Open(filepath.Join(data, "files")))
	log := must(os.Create(filepath.Join(data, "log")))
	t.Cleanup(func() {
		rows.Close()
		blobs.Close()
		log.Close()
	})

	c.Rows = rows
	c.Blobs = blobs
	c.Log = slog.New(slog.NewTextHandler(log, nil))
	c.Resolver.Cache = resolver.Dir(filepath.Join(data, "resolver"))
}

// filesWith lists the files under root whose name or content contains one of the texts, either plain or encoded in base64url as
// in a grant.
func filesWith(root string, texts ...string) (found string) {
	// A text has three encodings in base64, depending on its offset.
	for _, text := range texts {
		for shift := range 3 {
			whole := text[shift:]
			texts = append(texts, base64.RawURLEncoding.EncodeToString([]byte(whole[:len(whole)/3*3])))
		}
	}

	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path) // reading a directory fails, which is fine
		for _, text := range texts {
			if bytes.Contains(content, []byte(text)) || strings.Contains(path, text) {
				found += path[len(root):] + " has " + text + "\n"
			}
		}
		return err
	})
	return must(found, err)
}

// After a customer is erased, no file of the gate contains that customer's identifier, label, file names or contents.
// Other customers keep their data.
func TestEraseLeavesNoTraceOnDisk(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		data := t.TempDir()
		ctx := t.Context()
		journal := filepath.Join(data, "revocations")
		s := newScene(t, func(c *gate.Config) {
			storeAllIn(t, data, c)
			c.Revocations = journal
		})

		g := s.vault.Gate
		customers := s.vault.Gate.CustomerManager()

		// The scene's default customer acts as Bob, whose data must survive the erase.
		bob := s.alice
		bobPath := s.path
		bobGrant := s.giveGrant(nil)

		// A new Alice leaves every kind of trace: a label, folders, grants, old versions, a damaged file and a logged error.
		code, _ := s.invite(gate.Profile{Label: "Alice Andersson"})
		var before, after bytes.Buffer
		s.alice = s.NewPassport()
		s.noError(errOf(s.holder().Place(ctx, "purchases", code)))
		s.path = s.alice.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
		gone := s.alice.AddStrand(s.vault, "gone", registry.Granted, gatetest.Purchases).Strand.Path
		live := s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Subscribe} })
		revoked := s.giveGrant(nil)
		s.giveGrant(func(c *grant.Content) { c.Exp = c.Iat + 3600 })
		s.noError(s.read(s.shopSession(live)))
		s.noError(errOf(s.holder().Revoke(ctx, revoked.Name)))
		s.noError(s.holder().DeletePlace(ctx, "gone", gone))
		for _, content := range []string{"her first diary", "her second diary", "a damaged diary"} {
			s.noError(s.put("her-own-diary.txt", content))
		}
		s.noError(s.put("her-own-diary.txt", "her last diary"))
		damagedBlob := strings.Fields(filesWith(data, "a damaged diary"))[0]
		s.noError(os.Remove(data + damagedBlob))
		s.World.SetLookupFault(s.alice.ID, gatetest.RespondUnavailable)
		// Advance the clock only after setting the fault, so that background work cannot refresh Alice's record.
		s.AdvanceClock(2 * time.Hour)
		s.wantReason(grant.CountryUnreachable, s.read(s.shopSession(live)))

		s.World.SetLookupFault(s.alice.ID, nil)
		s.ExpireCaches()
		s.noError(g.CheckIntegrityOfAllFiles(ctx))
		s.noError(g.RunMaintenance(ctx))
		s.noError(g.WriteBackup(ctx, &before, true))
		s.noError(g.SetCustomerBlocked(ctx, s.alice.ID, true))

		// Before the erase, the search finds each trace.
		traces := []string{string(s.alice.ID)[len("did:dcann:xz:"):], "Alice Andersson", "her-own-diary",
			"her first diary", "her last diary"}
		for _, trace := range traces {
			s.equal(trace+" is on disk", filesWith(data, trace) != "", true)
		}

		// Add many rows, so that the erase frees many of the store's pages. Later writes may overwrite a few free pages by
		// chance, but not this many. The test therefore passes only if the erase itself wipes the freed pages.
		s.noError(g.AddFiles(ctx, s.path, 200, func(i int) string { return fmt.Sprint(i, strings.Repeat("/her-own-diary", 70)) }))
		cached := func() bool { // the cache is compressed, so filesWith cannot search it
			key := resolver.SubjectKey(s.alice.ID.Country(), merkle.RecordKey(string(s.alice.ID)))
			return must(s.vault.Config.Resolver.Cache.Get(resolver.Answers, key)) != nil
		}

		s.equal("record is cached before Erase", cached(), true)
		s.equal("Erase found the customer", must(customers.Erase(ctx, s.alice.ID)), true)
		s.equal("record is cached after Erase", cached(), false)
		s.equal("a second Erase found the customer", must(customers.Erase(ctx, s.alice.ID)), false)
		s.noError(g.WriteBackup(ctx, &after, true))
		s.noError(os.WriteFile(filepath.Join(data, "backup"), after.Bytes(), 0o600))

		// The isErased helper checks that Alice is gone. The one remaining blob is Bob's a.txt, of five bytes.
		isErased := func(data string) {
			s.Helper()
			s.wantReason(grant.Revoked, s.read(s.shopSession(live)))
			s.equal("'revoked' receipts", strings.Count(s.events(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)), "revoked"), 2)
			s.equal("traces on disk", filesWith(data, traces...), "")
			s.equal("blobs", len(must(filepath.Glob(filepath.Join(data, "files/*/*")))), 1)
			s.noError(errOf(s.shopSession(bobGrant).Get(ctx, bobPath, "a.txt")))
			s.equal("bytes", must(s.vault.Gate.CustomerManager().Get(ctx, bob.ID)).Bytes, int64(5))
		}
		isErased(data)

		// Restoring a backup from before the erase brings nothing back.
		restored := t.TempDir()
		s.restart(func(c *gate.Config) {
			storeAllIn(t, restored, c)
			s.noError(errOf(gate.Restore(ctx, &before, c.Rows, c.Blobs,
				gate.RestoreOptions{Journals: []io.Reader{bytes.NewReader(must(os.ReadFile(journal)))}})))
		})

		s.noError(s.vault.Gate.RunMaintenance(ctx))
		isErased(restored)

		// Alice joins again. A replay must not apply the old erase or block to the new account, and the old grant stays revoked.
		s.path = s.alice.AddStrand(s.vault, "new", registry.Granted, gatetest.Purchases).Strand.Path
		after.Reset()
		s.noError(s.vault.Gate.WriteBackup(ctx, &after, true))
		s.restart(func(c *gate.Config) {
			storeAllIn(t, t.TempDir(), c)
			s.noError(errOf(gate.Restore(ctx, &after, c.Rows, c.Blobs,
				gate.RestoreOptions{Journals: []io.Reader{bytes.NewReader(must(os.ReadFile(journal)))}})))
		})

		s.noError(s.read(s.holder()))
		s.noError(s.put("b", "b"))
		for _, rest := range []time.Duration{31 * day, 61 * day} {
			s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, live)))
			s.AdvanceClock(rest)
			s.noError(s.vault.Gate.RunMaintenance(ctx))
			s.equal("'granted' receipts", strings.Count(s.events(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)), "granted"), 1)
		}
		s.equal("remaining rows", rowsWith(s.vault.Config.Rows, string(live.Name)), "")
	})
}

func TestMaintenanceFinishesInterruptedErase(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		root := t.TempDir()
		ctx := t.Context()
		var down atomic.Bool
		dav := webDAV(root)

		behind := upstreamOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if down.Load() {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			dav.ServeHTTP(w, r)
		}))
		s := newJournalScene(t, behind)

		// The erase fails halfway, because the upstream server is down.
		down.Store(true)
		s.wantReason(vault.UpstreamFailed, errOf(s.vault.Gate.CustomerManager().Erase(ctx, s.alice.ID)))
		s.restart(func(*gate.Config) {})
		s.equal("status", s.customer().Status, "erasing")
		s.wantReason(vault.Blocked, s.put("b", "b"))

		// A later maintenance run completes the erase.
		down.Store(false)
		s.AdvanceClock(time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("remaining rows", rowsWith(s.rows, string(s.alice.ID)), "")
		s.equal("traces on disk", filesWith(root, "hello"), "")
	})
}

// An erasure removes Alice's folders first, and then her trash. If it is interrupted between those two steps, the provider can
// assign a removed folder's path to Bob. Purging Alice's trash must then leave Bob's folder alone.
func TestPurgeDoesNotDeleteReassignedFolder(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g := s.vault.Gate
		rows := s.vault.Config.Rows
		bob := s.NewPassport()
		s.noError(errOf(g.AssignFolder(ctx, s.alice.ID, "mail", "accounts/1")))
		s.noError(g.RemoveFolder(ctx, "accounts/1"))

		// Simulate the interruption by deleting only the folder's two rows.
		s.noError(rows.Update(ctx, func(tx storage.Tx) error {
			return errors.Join(tx.Delete("p/accounts/1"), tx.Delete("h/"+string(s.alice.ID)+"/accounts/1"))
		}))
		s.noError(errOf(g.AssignFolder(ctx, bob.ID, "mail", "accounts/1")))
		s.noError(g.CustomerManager().PurgeTrash(ctx, s.alice.ID))
		s.equal("places", must(g.CustomerManager().Get(ctx, bob.ID)).Places, int64(1))
	})
}

func TestErasingCompanyFolderKeepsGrantsGivenToCompany(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		deposited := s.giveGrant(nil)
		s.noError(s.vault.Gate.AddUnverifiedFolder(ctx, s.shop.ID, "accounts/1"))
		s.noError(errOf(s.vault.Gate.CustomerManager().Erase(ctx, s.shop.ID)))
		s.noError(s.read(s.shopSession(deposited)))
		s.equal("receipts", s.events(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)), "granted read")
		s.wantReason(vault.NotFound, errOf(s.vault.Gate.CustomerManager().Get(ctx, s.shop.ID)))
	})
}

// An erase strips the paths and links from a grant's row. The grant's company, and no one else, must still be able to learn how
// the grant ended.
func TestCompanyCanQueryGrantOfErasedCustomer(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		live := s.giveGrant(nil)
		moved := s.giveGrant(nil)
		successor := *live
		successor.Aud = s.shop.ID // any other ID serves as the new provider
		must(s.holder().Replace(ctx, moved.Name, &successor))
		must(s.vault.Gate.CustomerManager().Erase(ctx, s.alice.ID))

		tokenError := func(by grant.Signer, g *grant.Grant) error {
			return errOf(s.vault.Client().Token(ctx, by, vault.ScopeOf(g.Name)))
		}
		s.wantReason(grant.Revoked, tokenError(s.shop.Signer, live))

		replaced, ok := errors.AsType[*grant.Error](tokenError(s.shop.Signer, moved))
		if !ok || replaced.Reason != grant.Replaced || replaced.Provider != successor.Aud || replaced.Successor != successor.Name {
			t.Errorf("the moved grant: got %+v, want its successor", replaced)
		}

		wrongKey := s.alice.Grant
		wrongKey.ID = s.shop.ID
		s.wantReason(vault.Unauthorised, tokenError(wrongKey, live))
		s.wantReason(vault.Unauthorised, tokenError(s.vault.Signer, live))
	})
}
