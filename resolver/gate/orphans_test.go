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

// storedFiles returns what the gate's files hold, whatever the rows say: the contents of blobs, or the names at an upstream.
// It leaves out the file that every place begins with.
func (s storeScene) storedFiles() string {
	var all []string
	c, ctx := s.vault.Config, s.Context()
	if c.Blobs == nil {
		for _, folder := range must(c.Upstream.List(ctx, "s")) {
			for _, f := range must(c.Upstream.List(ctx, "s/"+folder.Name)) {
				all = append(all, f.Name)
			}
		}
	} else {
		s.wantReason("", c.Blobs.(storage.Lister).List(ctx, func(name string) error {
			blob := must(c.Blobs.Open(ctx, name))
			all = append(all, string(must(io.ReadAll(blob))))
			return blob.Close()
		}))
	}
	slices.Sort(all)
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "hello" || text == "a.txt" }), " ")
}

// addPlaceWithFile gives a passport a new place with one file. The word is the place's id, the file's name and its content.
func (s storeScene) addPlaceWithFile(p gatetest.Passport, word string) (path string) {
	path = must(p.At(s.vault).Place(s.Context(), word, "")).Path
	s.wantReason("", p.At(s.vault).Put(s.Context(), path, word, textUpload(word)))
	return path
}

func checkPurgeSurvivesRestore(s storeScene) {
	ctx, place := s.Context(), s.addPlaceWithFile(s.alice, "place")
	for _, name := range []string{"early", "late", "overwritten", "unpurged"} {
		s.wantReason("", s.put(name, name))
	}
	s.wantReason("", s.holder().Delete(ctx, s.path, "early"))
	backup := s.backup(true)
	s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, "late"), s.put("overwritten", "new"), s.holder().DeletePlace(ctx, "place", place),
		s.vault.Gate.Customers().Purge(ctx, s.alice.ID)))
	if s.vault.Config.Blobs == nil {
		s.restore(backup, s.configWith(noRows))
		s.equal(len(must(s.holder().Deleted(ctx))), 0)
		s.equal(s.storedFiles(), "overwritten unpurged")
		return
	}
	s.wantReason("", s.holder().Delete(ctx, s.path, "unpurged"))
	later := s.backup(true)
	s.restore(backup, s.configWith(noStores))
	s.equal(s.storedFiles(), "unpurged")
	s.equal(len(must(s.holder().Deleted(ctx))), 1)
	c := s.customer()
	s.equal([3]int64{c.Places, c.Bytes, c.DeletedBytes}, [3]int64{1, 5, 8})
	s.restore(later, s.configWith(noStores))
	s.equal(s.storedFiles(), "new unpurged")
	s.equal(s.fileNames(), "a.txt overwritten")
}

func checkEraseRemovesOrphans(s storeScene) {
	ctx, bob, carol, c := s.Context(), s.Passport(), s.Passport(), s.vault.Config
	s.addPlaceWithFile(bob, "bob")
	backup := s.backup(false)
	s.wantReason("", s.put("alice-file", "alice-file"))
	s.addPlaceWithFile(s.alice, "alice-place")
	s.addPlaceWithFile(bob, "bob-later")
	s.addPlaceWithFile(carol, "carol") // the restored store has never heard of her
	if random := strings.Repeat("2", 26); c.Blobs != nil {
		s.wantReason("", c.Blobs.Put(ctx, random, strings.NewReader("unknown")))
	} else {
		s.wantReason("", c.Upstream.Create(ctx, "s/"+random+"/unknown", "", strings.NewReader("x")))
	}
	s.restore(backup, s.configWith(noRows))
	g := s.vault.Gate
	for _, id := range []registry.ID{s.alice.ID, carol.ID} {
		s.equal(must(g.Customers().Erase(ctx, id)), true)
	}
	s.wantReason("", errors.Join(g.Scrub(ctx), g.Sweep(ctx)))
	s.equal(s.storedFiles(), "bob bob-later unknown")
	bobOrphans, all := must(g.Orphans(ctx, bob.ID)), must(g.Orphans(ctx, ""))
	s.equal([2]int{len(bobOrphans), len(all)}, [2]int{1, 2})
	s.equal([2]bool{all[0].Traceable, all[1].Traceable}, [2]bool{false, true})
	s.equal(all[1], bobOrphans[0])
}

// checkReplayedEraseRemovesOrphans brings back both the rows and an orphan of an erased customer, who has joined again since.
func checkReplayedEraseRemovesOrphans(s storeScene) {
	ctx, backup, blobs := s.Context(), s.backup(false), s.vault.Config.Blobs
	s.wantReason("", s.put("erased", "erased"))
	answer, _ := s.send(s.holder(), "HEAD", s.path+"/erased", "")
	must(s.vault.Gate.Customers().Erase(ctx, s.alice.ID))
	s.Refresh()
	s.addPlaceWithFile(s.alice, "again")
	if blobs != nil {
		s.wantReason("", blobs.Put(ctx, strings.Trim(answer.Header.Get("Etag"), `"`), strings.NewReader("erased")))
	}
	s.restore(backup, s.configWith(noRows))
	s.equal(s.storedFiles(), "again")
}

func TestEraseNeedsAccessOnlyToCustomersFolder(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		root := t.TempDir()
		dav := webDAV(root)
		s := newUpstreamScene(t, dav)
		customers := s.restart(func(c *gate.Config) {
			c.Upstream = upstreamOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasPrefix(r.URL.Path, "/"+s.path) {
					w.WriteHeader(http.StatusForbidden)
					return
				}
				dav.ServeHTTP(w, r)
			}))
		})
		s.wantReason("", errOf(customers.Erase(t.Context(), s.alice.ID)))
		s.equal(filesWith(root, "hello"), "")
		s.equal(errors.Is(errOf(s.vault.Gate.Orphans(t.Context(), "")), errors.ErrUnsupported), true)
	})
}
