package gate_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/vault"
)

// A folder is ready once the gate has the strand's disclosure (its description), and the passport lists that disclosure's digest.
func TestFolderCanBeCreatedAndDeleted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		holder := s.holder()
		p := must(holder.Place(ctx, "new", ""))
		s.equal("state of a new place", p.State, vault.Waiting)
		s.equal("repeated Place", must(holder.Place(ctx, "new", "")), p)

		d := must(registry.NewDisclosure(registry.Strand{
			ID:         "new",
			Provider:   s.vault.ID,
			Path:       p.Path,
			Visibility: registry.Granted,
			Class:      []string{gatetest.Purchases},
		}))

		s.equal("state with only the disclosure", must(holder.Disclose(ctx, "new", d.Text)).State, vault.Waiting)

		// Add the digest to the passport. The empty digest means that no strand is replaced.
		s.alice.ReplaceStrand("", d.Digest)
		s.equal("state once the passport lists it", must(holder.Disclose(ctx, "new", d.Text)).State, vault.Ready)
		for _, listed := range must(holder.Holder(ctx)).Places {
			s.equal("disclosure", listed.Disclosure, map[string]string{"new": d.Text, "purchases": s.strand.Text}[listed.ID])
		}

		// Deleting a folder revokes only the grants for that folder.
		gone := s.giveGrant(func(c *grant.Content) { c.Paths = []string{p.Path} })
		stays := s.giveGrant(nil)
		s.noError(holder.DeletePlace(ctx, "new", p.Path))
		s.wantReason(grant.Revoked, errOf(s.shopSession(gone).Token(ctx)))
		s.noError(s.read(s.shopSession(stays)))

		// A late retry of the deletion does not delete a new folder with the same ID.
		next := must(holder.Place(ctx, "new", ""))
		s.noError(holder.DeletePlace(ctx, "new", p.Path)) // the late retry
		s.equal("repeated Place", must(holder.Place(ctx, "new", "")), next)
	})
}

func (s *scene) folders(filter gate.FolderFilter) (all []gate.FolderInfo) {
	s.noError(s.vault.Gate.EachFolder(s.Context(), filter, func(p gate.FolderInfo) error {
		all = append(all, p)
		return nil
	}))
	return all
}

// There are four folders. "purchases" (from the scene) and "quiet" are empty, but are in the passport. "filled" has a file. Only
// "unused" is empty and also missing from the passport.
func TestMaintenanceRemovesOnlyUnusedEmptyFolders(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		holder := s.holder()
		s.noError(holder.Delete(ctx, s.path, "a.txt"))
		must(holder.Place(ctx, "unused", ""))
		s.noError(holder.Put(ctx, must(holder.Place(ctx, "filled", "")).Path, "a", textUpload("a")))

		d := must(registry.NewDisclosure(registry.Strand{
			ID:         "quiet",
			Provider:   s.vault.ID,
			Path:       must(holder.Place(ctx, "quiet", "")).Path,
			Visibility: registry.Granted,
		}))

		must(holder.Disclose(ctx, "quiet", d.Text))
		s.alice.ReplaceStrand("", d.Digest) // the passport lists the folder, but the gate has not noticed

		// After a day, only the folder "unused" is removed.
		for _, step := range []struct{ hours, places int }{
			{hours: 23, places: 4},
			{hours: 2, places: 3},
		} {
			s.AdvanceClock(time.Duration(step.hours) * time.Hour)
			s.noError(s.vault.Gate.RunMaintenance(ctx))
			s.equal("places", len(s.folders(gate.FolderFilter{})), step.places)
		}

		for _, p := range s.folders(gate.FolderFilter{}) {
			s.equal("unused place remains", p.ID == "unused", false)
		}
	})
}

func TestDisclosureFloodDoesNotEvictEarlierDisclosure(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g := s.giveGrant(nil)
		original := s.strand.Digest
		thief := s.holder()

		// A thief removes the strand from the passport, and sends new disclosures until the gate refuses.
		s.alice.ReplaceStrand(original, "")
		var err error
		for i := 0; err == nil && i < 100; i++ {
			_, err = thief.Disclose(ctx, "purchases", must(registry.NewDisclosure(s.strand.Strand)).Text)
		}
		s.wantReason(vault.Quota, err)

		// After the holder's recovery, the original disclosure still works.
		s.alice.ReplaceStrand("", original)
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(g)))

		// The thief's disclosures expire, so the holder can edit the strand again.
		s.AdvanceClock(5 * day)
		s.editStrand(func(d *registry.Strand) { d.Tags = []string{"again"} })
	})
}

// countingBlobs counts the blobs in a store.
type countingBlobs struct {
	storage.Blobs
	names sync.Map
}

func (c *countingBlobs) Put(ctx context.Context, name string, r io.Reader) error {
	err := c.Blobs.Put(ctx, name, r)
	if err == nil {
		c.names.Store(name, true)
	}
	return err
}

func (c *countingBlobs) Delete(ctx context.Context, name string) error {
	c.names.Delete(name)
	return c.Blobs.Delete(ctx, name)
}

func (c *countingBlobs) count() (n int) {
	for range c.names.Range {
		n++
	}
	return n
}

func TestQuotaIncludesDeletedFilesUntilPurged(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		store := must(dir.Open(t.TempDir()))
		t.Cleanup(func() { store.Close() })
		blobs := &countingBlobs{Blobs: store}
		s := newScene(t, func(c *gate.Config) {
			c.Blobs = blobs
			c.Limits = gate.Limits{Places: 1, Files: 2, Bytes: 12, FileBytes: 8}
		})

		ctx := t.Context()
		stream := func(content string) error {
			return s.holder().Put(ctx, s.path, "b", vault.Upload{Body: io.MultiReader(strings.NewReader(content)), Size: -1})
		}

		// The file a.txt takes five bytes of the quota.
		s.wantReason(vault.Quota, errOf(s.holder().Place(ctx, "second", "")))
		s.wantReason(vault.TooLarge, s.put("b", "123456789"))
		s.wantReason(vault.Quota, s.put("b", "12345678"))
		s.wantReason(vault.Quota, stream("12345678"))
		s.noError(stream("1234567"))
		s.wantReason(vault.Quota, s.put("c", ""))

		s.noError(s.put("b", "7654321"))
		s.wantReason(vault.Quota, s.put("b", "1234567")) // overwritten versions count towards a limit of twice the quota
		s.noError(s.holder().Delete(ctx, s.path, "b"))
		s.equal("blobs", blobs.count(), 3)

		// Old versions are purged after KeepDeleted.
		s.AdvanceClock(gate.KeepDeleted - time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 2)
		s.AdvanceClock(2 * time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 0)
		s.equal("blobs", blobs.count(), 1)
		s.noError(s.put("b", "1234567"))

		// A deleted folder is purged after KeepDeleted too.
		s.noError(s.holder().DeletePlace(ctx, "purchases", s.path))
		s.wantReason(grant.NotYours, s.read(s.holder()))
		s.AdvanceClock(gate.KeepDeleted + time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("blobs", blobs.count(), 0)
		s.equal("places", len(s.folders(gate.FolderFilter{})), 0)

		s.path = must(s.holder().Place(ctx, "second", "")).Path
		s.noError(s.put("a", "12345"))
		s.noError(s.put("b", "1234567"))
		s.noError(s.put("b", "7654321")) // succeeds because the purge has freed the whole quota
	})
}

func TestInterruptedUploadLeavesFileUnchanged(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		body := io.MultiReader(strings.NewReader(strings.Repeat("x", 1<<20)), iotest.ErrReader(errors.New("cut")))
		s.wantReason(vault.Unreachable, s.holder().Put(t.Context(), s.path, "a.txt", vault.Upload{Body: body, Size: -1}))
		s.noError(s.read(s.holder()))
	})
}

func TestFilesAreSandboxedAndSupportConditionalRequests(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		holder := s.holder()
		route := s.path + "/page.html"
		status := func(method string, header ...string) int {
			answer, _ := s.send(holder, method, route, "<script>alert(1)</script>", append(header, "Content-Type", "text/html")...)
			return answer.StatusCode
		}

		s.equal("PUT If-Match * of an absent file", status("PUT", "If-Match", "*"), 412)
		s.equal("PUT If-None-Match * of an absent file", status("PUT", "If-None-Match", "*"), 201)
		s.equal("PUT If-None-Match * of an existing file", status("PUT", "If-None-Match", "*"), 412)

		// A browser must not run a stored page's scripts.
		answer, _ := s.send(s.shopSession(s.giveGrant(nil)), "GET", route, "")
		for name, value := range map[string]string{
			"Content-Type":                "text/html",
			"Content-Security-Policy":     "sandbox",
			"X-Content-Type-Options":      "nosniff",
			"Access-Control-Allow-Origin": "*",
			"Cache-Control":               "private, no-cache",
		} {
			s.equal(name, answer.Header.Get(name), value)
		}

		// Conditional requests, by ETag and by time.
		etag := answer.Header.Get("ETag")
		s.equal("GET with the current ETag", status("GET", "If-None-Match", etag), 304)
		s.equal("PUT with the current ETag in a list", status("PUT", "If-Match", `"other", `+etag), 204)
		s.equal("PUT with an outdated ETag", status("PUT", "If-Match", etag), 412)
		s.equal("DELETE with an outdated ETag", status("DELETE", "If-Match", etag), 412)
		s.equal("PUT with an outdated time", status("PUT", "If-Unmodified-Since", "Fri, 01 Jan 1999 00:00:00 GMT"), 412)
		s.equal("first DELETE", status("DELETE"), 204)
		s.equal("second DELETE", status("DELETE"), 404)
		preflight, _ := s.send(nil, "OPTIONS", route, "")
		s.equal("Access-Control-Allow-Headers", preflight.Header.Get("Access-Control-Allow-Headers"), "Authorization, *")
	})
}

// Session.List returns one directory level, while Session.Files walks all subdirectories and all pages of 1,000 entries. With the
// scene's a.txt, there are 1,013 files.
func TestListingIncludesAllSubfoldersAndPages(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		holder := s.holder()
		s.noError(s.put("a b/ü?#.txt", ""))
		s.noError(s.put("z", ""))
		s.noError(s.vault.Gate.AddFiles(ctx, s.path, 1010, func(i int) string { return fmt.Sprintf("many/%04d", i) }))
		var top []string
		for _, item := range must(holder.List(ctx, s.path, "")) {
			top = append(top, item.Name)
		}
		s.equal("top folder", strings.Join(top, "|"), "a b/|a.txt|many/|z")
		s.equal("listed files", len(must(holder.Files(ctx, s.path))), 1013)
		s.wantReason(vault.Conflict, s.put("many", ""))
	})
}

// fullRows is a store whose commits fail while its "full" flag is set.
type fullRows struct {
	storage.Rows
	full atomic.Bool
}

func (f *fullRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	return f.Rows.Update(ctx, func(tx storage.Tx) error {
		if err := fn(tx); err != nil || !f.full.Load() {
			return err
		}
		return storage.ErrFull
	})
}

func TestReadFailsIfReceiptCannotBeStored(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		rows := &fullRows{Rows: s.vault.Config.Rows}
		s.vault.Config.Rows = rows
		s.vault.SetHandler(s.vault.StartAnotherGate())
		shop := s.shopSession(s.giveGrant(nil))
		must(shop.Token(t.Context()))
		rows.full.Store(true)

		// Each request is a method, a path and optionally a header. No response may reveal anything of the file.
		for _, r := range [][]string{
			{"GET", "/a.txt"},
			{"HEAD", "/a.txt"},
			{"GET", "/"},
			{"GET", "/a.txt", "If-None-Match", "*"},
			{"GET", "/a.txt", "If-Match", `"x"`},
			{"GET", "/a.txt", "Range", "bytes=9-"},
		} {
			answer, body := s.send(shop, r[0], s.path+r[1], "", r[2:]...)
			s.equal("status of "+strings.Join(r, " "), answer.StatusCode, http.StatusInsufficientStorage)
			s.equal("ETag", answer.Header.Get("ETag"), "")
			s.equal("Last-Modified", answer.Header.Get("Last-Modified"), "")
			s.notContains(body, "hello")
			s.notContains(body, "a.txt")
		}

		rows.full.Store(false)
		s.noError(s.read(shop))
		s.equal("receipts", s.events(s.holder()), "granted read")
	})
}

func TestFullDiskBlocksUploadsButNotRevocations(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var full atomic.Bool
		s := newScene(t, func(c *gate.Config) { c.HasRoom = func() bool { return !full.Load() } })
		g := s.giveGrant(nil)
		full.Store(true)
		s.wantReason(vault.Full, s.put("b", "b"))
		s.equal("warnings", len(warningsOf(s.vault.Gate.ReadinessChecks(t.Context()))), 1)
		s.equal("cause", s.put("b", "b").(*grant.Error).CauseCode(), "disk-full")
		s.noError(errOf(s.holder().Revoke(t.Context(), g.Name)))
	})
}

// With Invitations set, a new customer needs a code that is neither expired nor used.
func TestNewCustomerNeedsValidUnusedInvitation(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		s.vault.Config.Invitations = true
		s.vault.SetHandler(s.vault.StartAnotherGate())
		bob := s.NewPassport()
		code := s.inviteFor(day)
		late := s.inviteFor(time.Minute)
		s.AdvanceClock(time.Hour)
		for _, wrong := range []string{"", "guess", late} {
			s.wantReason(vault.InvitationNeeded, errOf(bob.SessionAt(s.vault).Place(ctx, "a", wrong)))
		}

		// A pasted code works despite whitespace, case and punctuation, and the request can be repeated.
		for range 2 {
			s.noError(errOf(bob.SessionAt(s.vault).Place(ctx, "a", " "+strings.ToUpper(code)+".\n")))
		}

		// An existing customer needs no further code, and no one else can reuse the code.
		s.noError(errOf(bob.SessionAt(s.vault).Place(ctx, "b", "")))
		s.wantReason(vault.InvitationNeeded, errOf(s.NewPassport().SessionAt(s.vault).Place(ctx, "a", code)))
	})
}

// Price and Terms are both optional. A price is "free" or an amount with currency and period, and the terms are a plain HTTPS
// URL.
func TestInvalidPriceOrTermsURLIsRejected(t *testing.T) {
	for _, c := range []struct{ price, terms, fault string }{
		{price: "", terms: "", fault: ""},
		{price: "free", terms: "https://vault.example", fault: ""},
		{price: "2.50 EUR/month", terms: "https://vault.example/terms?v=2", fault: ""},
		{price: "20 CHF/year", terms: "", fault: ""},
		{price: "2,50 EUR/month", terms: "", fault: "price"},
		{price: "2.50 EUR", terms: "", fault: "price"},
		{price: "", terms: "http://vault.example/", fault: "terms"},
		{price: "", terms: "https://me@vault.example/", fault: "terms"},
		{price: "", terms: "https://vault.example/a b", fault: "terms"},
	} {
		err := settingtag.WithDefaults(gate.Settings{Price: c.price, Terms: c.terms}).Validate()
		if c.fault == "" && err != nil {
			t.Errorf("price %q, terms %q: got %v, want nil", c.price, c.terms, err)
		}
		if c.fault != "" && !strings.Contains(fmt.Sprint(err), c.fault) {
			t.Errorf("price %q, terms %q: got %v, want an error about the %s", c.price, c.terms, err, c.fault)
		}
	}
}

func TestProviderCanManageFoldersAndFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g := s.vault.Gate
		bob := s.NewPassport()
		for range 2 {
			s.noError(errOf(g.AssignFolder(ctx, bob.ID, "old", "/people/bob/")))
		}
		s.equal("path", must(bob.SessionAt(s.vault).Place(ctx, "old", "")).Path, "people/bob")

		// A path must not overlap with another folder, or with the gate's own routes.
		for _, path := range []string{"people", "people/bob", "people/bob/more", s.path, s.path + "/x", "s", "dcann/x", ".well-known"} {
			s.wantReason(vault.Conflict, errOf(g.AssignFolder(ctx, s.alice.ID, "other", path)))
		}
		s.noError(errOf(g.AssignFolder(ctx, s.alice.ID, "other", "people/bobby")))

		// Removing a file also removes its old versions.
		s.noError(s.put("a.txt", "illegal"))
		s.noError(g.RemoveFile(ctx, s.path+"/a.txt"))
		s.wantReason(vault.NotFound, g.RemoveFile(ctx, s.path+"/a.txt"))
		s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 0)
		s.equal("listed files", len(must(s.holder().Files(ctx, s.path))), 0)

		s.noError(g.SetCustomerBlocked(ctx, s.alice.ID, true))
		s.wantReason(vault.Blocked, s.put("b", "b"))
		s.noError(g.SetCustomerBlocked(ctx, s.alice.ID, false))
		s.noError(s.put("b", "four"))
		s.equal("bytes", s.folders(gate.FolderFilter{Passport: s.alice.ID})[1].Bytes, int64(4))

		// The folder of a deactivated passport is listed for the provider to remove.
		bob.Deactivate()
		s.AdvanceClock(30 * day)
		s.noError(g.RunMaintenance(ctx))
		gone := s.folders(gate.FolderFilter{Gone: true})
		s.equal("places of gone passports", len(gone), 1)
		s.noError(g.RemoveFolder(ctx, gone[0].Path))
		s.equal("deleted", s.folders(gate.FolderFilter{Passport: bob.ID})[0].Deleted, true)
	})
}

// A struct tag cannot refer to a constant, so this test checks that the tags of Settings match registry.MaxStrands and
// proof.MaxAge.
func TestLimitsInStructTagsMatchRegistryConstants(t *testing.T) {
	s := settingtag.WithDefaults(gate.Settings{Outage: proof.MaxAge})
	if err := s.Validate(); err != nil || s.Places != registry.MaxStrands {
		t.Errorf("got %d places and %v, want %d places, and an outage of proof.MaxAge to be valid", s.Places, err, registry.MaxStrands)
	}
	s.Outage--
	if s.Validate() == nil {
		t.Error("an outage below proof.MaxAge is accepted")
	}
}

func TestUnansweredWriteIsReportedAsUnknownOutcome(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		holder := s.holder()
		s.noError(s.read(holder)) // fetches the token first, so that the write is really sent
		s.vault.SetHandler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
		s.equal("a write's cause", cause.Of(holder.Delete(t.Context(), s.path, "a.txt")), cause.OutcomeUnknown)
		s.equal("a read's outcome is unknown", cause.Of(s.read(holder)) == cause.OutcomeUnknown, false)
	})
}
