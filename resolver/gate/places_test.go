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

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/storage/dir"
)

func TestPlaceLifecycle(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		holder := s.holder()
		p := must(holder.Place(ctx, "new", ""))
		s.equal(p.State, vault.Waiting)
		s.equal(must(holder.Place(ctx, "new", "")), p)
		d := must(registry.NewDisclosure(registry.Strand{ID: "new", Provider: s.vault.ID, Path: p.Path, Visibility: registry.Granted,
			Class: []string{gatetest.Purchases}}))
		s.equal(must(holder.Disclose(ctx, "new", d.Text)).State, vault.Waiting)
		s.alice.Swap("", d.Digest)
		s.equal(must(holder.Disclose(ctx, "new", d.Text)).State, vault.Ready)
		for _, listed := range must(holder.Holder(ctx)).Places {
			s.equal(listed.Disclosure, map[string]string{"new": d.Text, "purchases": s.strand.Text}[listed.ID])
		}

		gone, stays := s.giveGrant(func(c *grant.Content) { c.Paths = []string{p.Path} }), s.giveGrant(nil)
		s.wantReason("", holder.DeletePlace(ctx, "new", p.Path))
		s.wantReason(grant.Revoked, errOf(s.shopSession(gone).Token(ctx)))
		s.wantReason("", s.read(s.shopSession(stays)))
		next := must(holder.Place(ctx, "new", ""))
		s.wantReason("", holder.DeletePlace(ctx, "new", p.Path)) // repeated late
		s.equal(must(holder.Place(ctx, "new", "")), next)
	})
}

func (s *scene) places(filter gate.PlaceFilter) (all []gate.PlaceInfo) {
	s.wantReason("", s.vault.Gate.Places(s.Context(), filter, func(p gate.PlaceInfo) error { all = append(all, p); return nil }))
	return all
}

func TestSweepRemovesOnlyUnusedEmptyPlaces(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		holder := s.holder()
		s.wantReason("", holder.Delete(ctx, s.path, "a.txt"))
		must(holder.Place(ctx, "unused", ""))
		s.wantReason("", holder.Put(ctx, must(holder.Place(ctx, "filled", "")).Path, "a", textUpload("a")))
		d := must(registry.NewDisclosure(registry.Strand{ID: "quiet", Provider: s.vault.ID, Path: must(holder.Place(ctx, "quiet", "")).Path,
			Visibility: registry.Granted}))
		must(holder.Disclose(ctx, "quiet", d.Text))
		s.alice.Swap("", d.Digest) // ready, and nobody tells the gate
		for _, step := range []struct{ hours, places int }{{23, 4}, {2, 3}} {
			s.Pass(time.Duration(step.hours) * time.Hour)
			s.wantReason("", s.vault.Gate.Sweep(ctx))
			s.equal(len(s.places(gate.PlaceFilter{})), step.places)
		}
		for _, p := range s.places(gate.PlaceFilter{}) {
			s.equal(p.ID == "unused", false)
		}
	})
}

func TestDisclosureFloodDoesNotEvictEarlierDisclosure(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		g, original, thief := s.giveGrant(nil), s.strand.Digest, s.holder()
		s.alice.Swap(original, "")
		var err error
		for i := 0; err == nil && i < 100; i++ {
			_, err = thief.Disclose(ctx, "purchases", must(registry.NewDisclosure(s.strand.Strand)).Text)
		}
		s.wantReason(vault.Quota, err)
		s.alice.Swap("", original)
		s.Refresh()
		s.wantReason("", s.read(s.shopSession(g)))
		s.Pass(5 * day)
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

func TestQuotasCountDeletedFilesUntilPurged(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		store := must(dir.Open(t.TempDir()))
		t.Cleanup(func() { store.Close() })
		blobs := &countingBlobs{Blobs: store}
		s := newScene(t, func(c *gate.Config) {
			c.Blobs, c.Limits = blobs, gate.Limits{Places: 1, Files: 2, Bytes: 12, FileBytes: 8}
		})
		ctx := t.Context()
		stream := func(content string) error {
			return s.holder().Put(ctx, s.path, "b", vault.Upload{Body: io.MultiReader(strings.NewReader(content)), Size: -1})
		}
		s.wantReason(vault.Quota, errOf(s.holder().Place(ctx, "second", "")))
		s.wantReason(vault.TooLarge, s.put("b", "123456789"))
		s.wantReason(vault.Quota, s.put("b", "12345678"))
		s.wantReason(vault.Quota, stream("12345678"))
		s.wantReason("", stream("1234567"))
		s.wantReason(vault.Quota, s.put("c", ""))
		s.wantReason("", s.put("b", "7654321"))
		s.wantReason(vault.Quota, s.put("b", "1234567")) // what was overwritten counts up to twice the quota
		s.wantReason("", s.holder().Delete(ctx, s.path, "b"))
		s.equal(blobs.count(), 3)

		s.Pass(gate.KeepDeleted - time.Hour)
		s.wantReason("", s.vault.Gate.Sweep(ctx))
		s.equal(len(must(s.holder().Deleted(ctx))), 2)
		s.Pass(2 * time.Hour)
		s.wantReason("", s.vault.Gate.Sweep(ctx))
		s.equal(len(must(s.holder().Deleted(ctx))), 0)
		s.equal(blobs.count(), 1)
		s.wantReason("", s.put("b", "1234567"))

		s.wantReason("", s.holder().DeletePlace(ctx, "purchases", s.path))
		s.wantReason(grant.NotYours, s.read(s.holder()))
		s.Pass(gate.KeepDeleted + time.Hour)
		s.wantReason("", s.vault.Gate.Sweep(ctx))
		s.equal(blobs.count()+len(s.places(gate.PlaceFilter{})), 0)
		s.path = must(s.holder().Place(ctx, "second", "")).Path
		s.wantReason("", errors.Join(s.put("a", "12345"), s.put("b", "1234567"), s.put("b", "7654321"))) // all of the quota is free
	})
}

func TestBrokenUploadChangesNothing(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		body := io.MultiReader(strings.NewReader(strings.Repeat("x", 1<<20)), iotest.ErrReader(errors.New("cut")))
		s.wantReason(vault.Unreachable, s.holder().Put(t.Context(), s.path, "a.txt", vault.Upload{Body: body, Size: -1}))
		s.wantReason("", s.read(s.holder()))
	})
}

func TestConditionalRequestsAndSandboxHeaders(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		holder, route := s.holder(), s.path+"/page.html"
		status := func(method string, header ...string) int {
			answer, _ := s.send(holder, method, route, "<script>alert(1)</script>", append(header, "Content-Type", "text/html")...)
			return answer.StatusCode
		}
		s.equal(status("PUT", "If-Match", "*"), 412)
		s.equal(status("PUT", "If-None-Match", "*"), 201)
		s.equal(status("PUT", "If-None-Match", "*"), 412)
		answer, _ := s.send(s.shopSession(s.giveGrant(nil)), "GET", route, "")
		for name, value := range map[string]string{"Content-Type": "text/html", "Content-Security-Policy": "sandbox",
			"X-Content-Type-Options": "nosniff", "Access-Control-Allow-Origin": "*", "Cache-Control": "private, no-cache"} {
			s.equal(answer.Header.Get(name), value)
		}
		etag := answer.Header.Get("ETag")
		s.equal(status("GET", "If-None-Match", etag), 304)
		s.equal(status("PUT", "If-Match", `"other", `+etag), 204)
		s.equal(status("PUT", "If-Match", etag), 412)
		s.equal(status("DELETE", "If-Match", etag), 412)
		s.equal(status("PUT", "If-Unmodified-Since", "Fri, 01 Jan 1999 00:00:00 GMT"), 412)
		s.equal(status("DELETE"), 204)
		s.equal(status("DELETE"), 404)
		preflight, _ := s.send(nil, "OPTIONS", route, "")
		s.equal(preflight.Header.Get("Access-Control-Allow-Headers"), "Authorization, *")
	})
}

func TestListingsHaveFoldersAndPages(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		holder := s.holder()
		s.wantReason("", errors.Join(s.put("a b/ü?#.txt", ""), s.put("z", "")))
		s.wantReason("", s.vault.Gate.AddFiles(ctx, s.path, 1010, func(i int) string { return fmt.Sprintf("many/%04d", i) }))
		var top []string
		for _, item := range must(holder.List(ctx, s.path, "")) {
			top = append(top, item.Name)
		}
		s.equal(strings.Join(top, "|"), "a b/|a.txt|many/|z")
		s.equal(len(must(holder.Files(ctx, s.path))), 1013)
		s.wantReason(vault.Conflict, s.put("many", ""))
	})
}

// fullRows is a store whose disk is full when the test says so.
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
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		rows := &fullRows{Rows: s.vault.Config.Rows}
		s.vault.Config.Rows = rows
		s.vault.Serve(s.vault.Sibling())
		shop := s.shopSession(s.giveGrant(nil))
		must(shop.Token(t.Context()))
		rows.full.Store(true)
		for _, r := range [][]string{{"GET", "/a.txt"}, {"HEAD", "/a.txt"}, {"GET", "/"}, {"GET", "/a.txt", "If-None-Match", "*"},
			{"GET", "/a.txt", "If-Match", `"x"`}, {"GET", "/a.txt", "Range", "bytes=9-"}} {
			answer, body := s.send(shop, r[0], s.path+r[1], "", r[2:]...)
			s.equal(answer.StatusCode, http.StatusInsufficientStorage)
			s.equal(answer.Header.Get("ETag")+answer.Header.Get("Last-Modified"), "")
			s.equal(strings.Contains(body, "hello") || strings.Contains(body, "a.txt"), false)
		}
		rows.full.Store(false)
		s.wantReason("", s.read(shop))
		s.equal(s.events(s.holder()), "granted read")
	})
}

func TestLowDiskRefusesUploadsButNotRevocations(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		var full atomic.Bool
		s := newScene(t, func(c *gate.Config) { c.HasRoom = func() bool { return !full.Load() } })
		g := s.giveGrant(nil)
		full.Store(true)
		s.wantReason(vault.Full, s.put("b", "b"))
		s.equal(len(must(s.vault.Gate.Ready(t.Context()))), 1)
		s.wantReason("", errOf(s.holder().Revoke(t.Context(), g.Name)))
	})
}

func TestInvitations(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		s.vault.Config.Invitations = true
		s.vault.Serve(s.vault.Sibling())
		bob, code, late := s.Passport(), must(s.vault.Gate.Invite(ctx, day)), must(s.vault.Gate.Invite(ctx, time.Minute))
		s.Pass(time.Hour)
		for _, wrong := range []string{"", "guess", late} {
			s.wantReason(vault.InvitationNeeded, errOf(bob.At(s.vault).Place(ctx, "a", wrong)))
		}
		for range 2 {
			s.wantReason("", errOf(bob.At(s.vault).Place(ctx, "a", " "+strings.ToUpper(code)+".\n")))
		}
		s.wantReason("", errOf(bob.At(s.vault).Place(ctx, "b", "")))
		s.wantReason(vault.InvitationNeeded, errOf(s.Passport().At(s.vault).Place(ctx, "a", code)))
	})
}

func TestCheckOfferValidatesPriceAndTerms(t *testing.T) {
	for _, c := range []struct{ price, terms, fault string }{
		{"", "", ""}, {"free", "https://vault.example", ""}, {"2.50 EUR/month", "https://vault.example/terms?v=2", ""},
		{"20 CHF/year", "", ""}, {"2,50 EUR/month", "", "price"}, {"2.50 EUR", "", "price"},
		{"", "http://vault.example/", "terms"}, {"", "https://me@vault.example/", "terms"}, {"", "https://vault.example/a b", "terms"},
	} {
		if err := gate.CheckOffer(c.price, c.terms); (err == nil) != (c.fault == "") || !strings.Contains(fmt.Sprint(err), c.fault) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestProviderAddsBlocksAndRemovesPlaces(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		g, bob := s.vault.Gate, s.Passport()
		for range 2 {
			s.wantReason("", g.AddPlace(ctx, bob.ID, "old", "/people/bob/"))
		}
		s.equal(must(bob.At(s.vault).Place(ctx, "old", "")).Path, "people/bob")
		for _, path := range []string{"people", "people/bob", "people/bob/more", s.path, s.path + "/x", "s", "dcann/x", ".well-known"} {
			s.wantReason(vault.Conflict, g.AddPlace(ctx, s.alice.ID, "other", path))
		}
		s.wantReason("", g.AddPlace(ctx, s.alice.ID, "other", "people/bobby"))

		s.wantReason("", s.put("a.txt", "illegal"))
		s.wantReason("", g.RemoveFile(ctx, s.path+"/a.txt"))
		s.wantReason(vault.NotFound, g.RemoveFile(ctx, s.path+"/a.txt"))
		s.equal(len(must(s.holder().Deleted(ctx)))+len(must(s.holder().Files(ctx, s.path))), 0)

		s.wantReason("", g.Block(ctx, s.alice.ID, true))
		s.wantReason(vault.Blocked, s.put("b", "b"))
		s.wantReason("", g.Block(ctx, s.alice.ID, false))
		s.wantReason("", s.put("b", "four"))
		s.equal(s.places(gate.PlaceFilter{Passport: s.alice.ID})[1].Bytes, int64(4))

		bob.Deactivate()
		s.Pass(30 * day)
		s.wantReason("", g.Sweep(ctx))
		gone := s.places(gate.PlaceFilter{Gone: true})
		s.equal(len(gone), 1)
		s.wantReason("", g.RemovePlace(ctx, gone[0].Path))
		s.equal(s.places(gate.PlaceFilter{Passport: bob.ID})[0].Deleted, true)
	})
}
