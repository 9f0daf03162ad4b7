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

func TestAPlaceFromWaitingToDeleted(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		her := s.holder()
		p := must(her.Place(ctx, "new", ""))
		s.equal(p.State, vault.Waiting)
		s.equal(must(her.Place(ctx, "new", "")), p)
		d := must(registry.NewDisclosure(registry.Strand{ID: "new", Provider: s.vault.ID, Path: p.Path, Visibility: registry.Granted,
			Class: []string{gatetest.Purchases}}))
		s.equal(must(her.Disclose(ctx, "new", d.Text)).State, vault.Waiting)
		s.alice.Swap("", d.Digest)
		s.equal(must(her.Disclose(ctx, "new", d.Text)).State, vault.Ready)
		for _, listed := range must(her.Holder(ctx)).Places {
			s.equal(listed.Disclosure, map[string]string{"new": d.Text, "purchases": s.strand.Text}[listed.ID])
		}

		gone, stays := s.give(func(c *grant.Content) { c.Paths = []string{p.Path} }), s.give(nil)
		s.is("", her.DeletePlace(ctx, "new", p.Path))
		s.is(grant.Revoked, second(s.under(gone).Token(ctx)))
		s.is("", s.read(s.under(stays)))
		next := must(her.Place(ctx, "new", ""))
		s.is("", her.DeletePlace(ctx, "new", p.Path)) // repeated late
		s.equal(must(her.Place(ctx, "new", "")), next)
	})
}

func (s *scene) places(filter gate.PlaceFilter) (all []gate.PlaceInfo) {
	s.is("", s.vault.Gate.Places(s.Context(), filter, func(p gate.PlaceInfo) error { all = append(all, p); return nil }))
	return all
}

func TestOnlyEmptyPlacesThatNeverBecameReadyGo(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		her := s.holder()
		s.is("", her.Delete(ctx, s.path, "a.txt"))
		must(her.Place(ctx, "unused", ""))
		s.is("", her.Put(ctx, must(her.Place(ctx, "filled", "")).Path, "a", text("a")))
		d := must(registry.NewDisclosure(registry.Strand{ID: "quiet", Provider: s.vault.ID, Path: must(her.Place(ctx, "quiet", "")).Path,
			Visibility: registry.Granted}))
		must(her.Disclose(ctx, "quiet", d.Text))
		s.alice.Swap("", d.Digest) // ready, and nobody tells the gate
		for _, step := range []struct{ hours, places int }{{23, 4}, {2, 3}} {
			s.Pass(time.Duration(step.hours) * time.Hour)
			s.is("", s.vault.Gate.Sweep(ctx))
			s.equal(len(s.places(gate.PlaceFilter{})), step.places)
		}
		for _, p := range s.places(gate.PlaceFilter{}) {
			s.equal(p.ID == "unused", false)
		}
	})
}

func TestAThiefCannotPushHerDisclosureOut(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		g, hers, thief := s.give(nil), s.strand.Digest, s.holder()
		s.alice.Swap(hers, "")
		var err error
		for i := 0; err == nil && i < 100; i++ {
			_, err = thief.Disclose(ctx, "purchases", must(registry.NewDisclosure(s.strand.Strand)).Text)
		}
		s.is(vault.Quota, err)
		s.alice.Swap("", hers)
		s.Refresh()
		s.is("", s.read(s.under(g)))
		s.Pass(5 * day)
		s.edit(func(d *registry.Strand) { d.Tags = []string{"again"} })
	})
}

// counted counts the blobs in a store.
type counted struct {
	storage.Blobs
	names sync.Map
}

func (c *counted) Put(ctx context.Context, name string, r io.Reader) error {
	err := c.Blobs.Put(ctx, name, r)
	if err == nil {
		c.names.Store(name, true)
	}
	return err
}

func (c *counted) Delete(ctx context.Context, name string) error {
	c.names.Delete(name)
	return c.Blobs.Delete(ctx, name)
}

func (c *counted) count() (n int) {
	for range c.names.Range {
		n++
	}
	return n
}

func TestQuotasAndWhatWasDeleted(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		store := must(dir.Open(t.TempDir()))
		t.Cleanup(func() { store.Close() })
		blobs := &counted{Blobs: store}
		s := newScene(t, func(c *gate.Config) {
			c.Blobs, c.Limits = blobs, gate.Limits{Places: 1, Files: 2, Bytes: 12, FileBytes: 8}
		})
		ctx := t.Context()
		stream := func(content string) error {
			return s.holder().Put(ctx, s.path, "b", vault.Upload{Body: io.MultiReader(strings.NewReader(content)), Size: -1})
		}
		s.is(vault.Quota, second(s.holder().Place(ctx, "second", "")))
		s.is(vault.TooLarge, s.put("b", "123456789"))
		s.is(vault.Quota, s.put("b", "12345678"))
		s.is(vault.Quota, stream("12345678"))
		s.is("", stream("1234567"))
		s.is(vault.Quota, s.put("c", ""))
		s.is("", s.put("b", "7654321"))
		s.is(vault.Quota, s.put("b", "1234567")) // what was overwritten counts up to twice the quota
		s.is("", s.holder().Delete(ctx, s.path, "b"))
		s.equal(blobs.count(), 3)

		s.Pass(gate.KeepDeleted - time.Hour)
		s.is("", s.vault.Gate.Sweep(ctx))
		s.equal(len(must(s.holder().Deleted(ctx))), 2)
		s.Pass(2 * time.Hour)
		s.is("", s.vault.Gate.Sweep(ctx))
		s.equal(len(must(s.holder().Deleted(ctx))), 0)
		s.equal(blobs.count(), 1)
		s.is("", s.put("b", "1234567"))

		s.is("", s.holder().DeletePlace(ctx, "purchases", s.path))
		s.is(grant.NotYours, s.read(s.holder()))
		s.Pass(gate.KeepDeleted + time.Hour)
		s.is("", s.vault.Gate.Sweep(ctx))
		s.equal(blobs.count()+len(s.places(gate.PlaceFilter{})), 0)
		s.path = must(s.holder().Place(ctx, "second", "")).Path
		s.is("", errors.Join(s.put("a", "12345"), s.put("b", "1234567"), s.put("b", "7654321"))) // all of the quota is free
	})
}

func TestABrokenUploadChangesNothing(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		body := io.MultiReader(strings.NewReader(strings.Repeat("x", 1<<20)), iotest.ErrReader(errors.New("cut")))
		s.is(vault.Unreachable, s.holder().Put(t.Context(), s.path, "a.txt", vault.Upload{Body: body, Size: -1}))
		s.is("", s.read(s.holder()))
	})
}

func TestConditionsAndStrangersContent(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		her, route := s.holder(), s.path+"/page.html"
		status := func(method string, header ...string) int {
			answer, _ := s.send(her, method, route, "<script>alert(1)</script>", append(header, "Content-Type", "text/html")...)
			return answer.StatusCode
		}
		s.equal(status("PUT", "If-Match", "*"), 412)
		s.equal(status("PUT", "If-None-Match", "*"), 201)
		s.equal(status("PUT", "If-None-Match", "*"), 412)
		answer, _ := s.send(s.under(s.give(nil)), "GET", route, "")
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
		her := s.holder()
		s.is("", errors.Join(s.put("a b/ü?#.txt", ""), s.put("z", "")))
		s.is("", s.vault.Gate.AddFiles(ctx, s.path, 1010, func(i int) string { return fmt.Sprintf("many/%04d", i) }))
		var top []string
		for _, item := range must(her.List(ctx, s.path, "")) {
			top = append(top, item.Name)
		}
		s.equal(strings.Join(top, "|"), "a b/|a.txt|many/|z")
		s.equal(len(must(her.Files(ctx, s.path))), 1013)
		s.is(vault.Conflict, s.put("many", ""))
	})
}

// failing is a store whose disk is full when the test says so.
type failing struct {
	storage.Rows
	full atomic.Bool
}

func (f *failing) Update(ctx context.Context, fn func(storage.Tx) error) error {
	return f.Rows.Update(ctx, func(tx storage.Tx) error {
		if err := fn(tx); err != nil || !f.full.Load() {
			return err
		}
		return storage.ErrFull
	})
}

func TestNoByteLeavesWithoutItsReceipt(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		rows := &failing{Rows: s.vault.Config.Rows}
		s.vault.Config.Rows = rows
		s.vault.Serve(s.vault.Sibling())
		shop := s.under(s.give(nil))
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
		s.is("", s.read(shop))
		s.equal(s.events(s.holder()), "granted read")
	})
}

func TestFilesLeaveRoomForRevocations(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		var full atomic.Bool
		s := newScene(t, func(c *gate.Config) { c.HasRoom = func() bool { return !full.Load() } })
		g := s.give(nil)
		full.Store(true)
		s.is(vault.Full, s.put("b", "b"))
		s.equal(len(must(s.vault.Gate.Ready(t.Context()))), 1)
		s.is("", second(s.holder().Revoke(t.Context(), g.Name)))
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
			s.is(vault.InvitationNeeded, second(bob.At(s.vault).Place(ctx, "a", wrong)))
		}
		for range 2 {
			s.is("", second(bob.At(s.vault).Place(ctx, "a", " "+strings.ToUpper(code)+".\n")))
		}
		s.is("", second(bob.At(s.vault).Place(ctx, "b", "")))
		s.is(vault.InvitationNeeded, second(s.Passport().At(s.vault).Place(ctx, "a", code)))
	})
}

func TestTheFormsOfPriceAndTerms(t *testing.T) {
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

func TestWhatTheProviderDoes(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		g, bob := s.vault.Gate, s.Passport()
		for range 2 {
			s.is("", g.AddPlace(ctx, bob.ID, "old", "/people/bob/"))
		}
		s.equal(must(bob.At(s.vault).Place(ctx, "old", "")).Path, "people/bob")
		for _, path := range []string{"people", "people/bob", "people/bob/more", s.path, s.path + "/x", "s", "dcann/x", ".well-known"} {
			s.is(vault.Conflict, g.AddPlace(ctx, s.alice.ID, "other", path))
		}
		s.is("", g.AddPlace(ctx, s.alice.ID, "other", "people/bobby"))

		s.is("", s.put("a.txt", "illegal"))
		s.is("", g.RemoveFile(ctx, s.path+"/a.txt"))
		s.is(vault.NotFound, g.RemoveFile(ctx, s.path+"/a.txt"))
		s.equal(len(must(s.holder().Deleted(ctx)))+len(must(s.holder().Files(ctx, s.path))), 0)

		s.is("", g.Block(ctx, s.alice.ID, true))
		s.is(vault.Blocked, s.put("b", "b"))
		s.is("", g.Block(ctx, s.alice.ID, false))
		s.is("", s.put("b", "four"))
		s.equal(s.places(gate.PlaceFilter{Passport: s.alice.ID})[1].Bytes, int64(4))

		bob.Deactivate()
		s.Pass(30 * day)
		s.is("", g.Sweep(ctx))
		gone := s.places(gate.PlaceFilter{Gone: true})
		s.equal(len(gone), 1)
		s.is("", g.RemovePlace(ctx, gone[0].Path))
		s.equal(s.places(gate.PlaceFilter{Passport: bob.ID})[0].Deleted, true)
	})
}
