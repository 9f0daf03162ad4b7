package gate_test

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// kept returns what the gate's files hold, whatever the rows say: the contents of blobs, or the names at an upstream.
// It leaves out the file that every place begins with.
func (s hosted) kept() string {
	var all []string
	c, ctx := s.vault.Config, s.Context()
	if c.Blobs == nil {
		for _, folder := range must(c.Upstream.List(ctx, "s")) {
			for _, f := range must(c.Upstream.List(ctx, "s/"+folder.Name)) {
				all = append(all, f.Name)
			}
		}
	} else {
		s.is("", c.Blobs.(storage.Lister).List(ctx, func(name string) error {
			blob := must(c.Blobs.Open(ctx, name))
			all = append(all, string(must(io.ReadAll(blob))))
			return blob.Close()
		}))
	}
	slices.Sort(all)
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "hello" || text == "a.txt" }), " ")
}

// store gives a passport a new place with one file. The word is the place's id, the file's name and its content.
func (s hosted) store(p gatetest.Passport, word string) (path string) {
	path = must(p.At(s.vault).Place(s.Context(), word, "")).Path
	s.is("", p.At(s.vault).Put(s.Context(), path, word, text(word)))
	return path
}

func purgesForGood(s hosted) {
	ctx, place := s.Context(), s.store(s.alice, "place")
	for _, name := range []string{"early", "late", "overwritten", "unpurged"} {
		s.is("", s.put(name, name))
	}
	s.is("", s.holder().Delete(ctx, s.path, "early"))
	backup := s.backup(true)
	s.is("", errors.Join(s.holder().Delete(ctx, s.path, "late"), s.put("overwritten", "new"), s.holder().DeletePlace(ctx, "place", place),
		s.vault.Gate.Customers().Purge(ctx, s.alice.ID)))
	if s.vault.Config.Blobs == nil {
		s.restore(backup, s.with(noRows))
		s.equal(len(must(s.holder().Deleted(ctx))), 0)
		s.equal(s.kept(), "overwritten unpurged")
		return
	}
	s.is("", s.holder().Delete(ctx, s.path, "unpurged"))
	later := s.backup(true)
	s.restore(backup, s.with(noStores))
	s.equal(s.kept(), "unpurged")
	s.equal(len(must(s.holder().Deleted(ctx))), 1)
	c := s.customer()
	s.equal([3]int64{c.Places, c.Bytes, c.DeletedBytes}, [3]int64{1, 5, 8})
	s.restore(later, s.with(noStores))
	s.equal(s.kept(), "new unpurged")
	s.equal(s.fileNames(), "a.txt overwritten")
}

func erasesOrphans(s hosted) {
	ctx, bob, carol, c := s.Context(), s.Passport(), s.Passport(), s.vault.Config
	s.store(bob, "bob")
	backup := s.backup(false)
	s.is("", s.put("alice-file", "alice-file"))
	s.store(s.alice, "alice-place")
	s.store(bob, "bob-later")
	s.store(carol, "carol") // the restored store has never heard of her
	if random := strings.Repeat("2", 26); c.Blobs != nil {
		s.is("", c.Blobs.Put(ctx, random, strings.NewReader("unknown")))
	} else {
		s.is("", c.Upstream.Create(ctx, "s/"+random+"/unknown", "", strings.NewReader("x")))
	}
	s.restore(backup, s.with(noRows))
	g := s.vault.Gate
	for _, id := range []registry.ID{s.alice.ID, carol.ID} {
		s.equal(must(g.Customers().Erase(ctx, id)), true)
	}
	s.is("", errors.Join(g.Scrub(ctx), g.Sweep(ctx)))
	s.equal(s.kept(), "bob bob-later unknown")
	his, all := must(g.Orphans(ctx, bob.ID)), must(g.Orphans(ctx, ""))
	s.equal([2]int{len(his), len(all)}, [2]int{1, 2})
	s.equal([2]bool{all[0].Traceable, all[1].Traceable}, [2]bool{false, true})
	s.equal(all[1], his[0])
}

// erasesOrphansAgain brings back both the rows and an orphan of an erased customer, who has joined again since.
func erasesOrphansAgain(s hosted) {
	ctx, backup, blobs := s.Context(), s.backup(false), s.vault.Config.Blobs
	s.is("", s.put("erased", "erased"))
	answer, _ := s.send(s.holder(), "HEAD", s.path+"/erased", "")
	must(s.vault.Gate.Customers().Erase(ctx, s.alice.ID))
	s.Refresh()
	s.store(s.alice, "again")
	if blobs != nil {
		s.is("", blobs.Put(ctx, strings.Trim(answer.Header.Get("Etag"), `"`), strings.NewReader("erased")))
	}
	s.restore(backup, s.with(noRows))
	s.equal(s.kept(), "again")
}

func TestAnEraseNeedsNoRightsAboveHerFolder(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		root := t.TempDir()
		dav := webDAV(root)
		s := sceneBefore(t, dav)
		cs := s.restart(func(c *gate.Config) {
			c.Upstream = upstreamOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasPrefix(r.URL.Path, "/"+s.path) {
					w.WriteHeader(http.StatusForbidden)
					return
				}
				dav.ServeHTTP(w, r)
			}))
		})
		s.is("", second(cs.Erase(t.Context(), s.alice.ID)))
		s.equal(filesWith(root, "hello"), "")
		s.equal(errors.Is(second(s.vault.Gate.Orphans(t.Context(), "")), errors.ErrUnsupported), true)
	})
}
