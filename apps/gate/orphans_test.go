package gate_test

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry"
)

// An orphan is stored content that no row refers to, for example after the rows are restored from an older backup.
// TestDataLossSafeguardsWorkOnEachBackend runs this file's check functions on each kind of store.

// storedFiles lists what is really stored, regardless of the rows: the contents of blobs, or the file names at an upstream. It
// omits a.txt, which the scene puts in every folder.
func (s storeScene) storedFiles() string {
	var all []string
	c := s.vault.Config
	ctx := s.Context()
	if c.Blobs == nil {
		for _, folder := range must(c.Upstream.List(ctx, "s")) {
			for _, f := range must(c.Upstream.List(ctx, "s/"+folder.Name)) {
				all = append(all, f.Name)
			}
		}
	} else {
		s.noError(c.Blobs.ListFrom(ctx, "", func(name, _ string) error {
			blob := must(c.Blobs.Open(ctx, name))
			all = append(all, string(must(io.ReadAll(blob))))
			return blob.Close()
		}))
	}
	slices.Sort(all)
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "hello" || text == "a.txt" }), " ")
}

// addFolderWithFile creates a folder with one file for a passport. The given word serves as the folder's id, the file's name and
// the file's content.
func (s storeScene) addFolderWithFile(p gatetest.Passport, word string) (path string) {
	path = must(p.SessionAt(s.vault).Place(s.Context(), word, "")).Path
	s.noError(p.SessionAt(s.vault).Put(s.Context(), path, word, textUpload(word)))
	return path
}

// checkPurgeSurvivesRestore checks that a restore brings back nothing that was purged after the backup.
func checkPurgeSurvivesRestore(s storeScene) {
	ctx := s.Context()
	place := s.addFolderWithFile(s.alice, "place")
	for _, name := range []string{"early", "late", "overwritten", "unpurged"} {
		s.noError(s.put(name, name))
	}
	s.noError(s.holder().Delete(ctx, s.path, "early"))
	backup := s.backup(true)

	// Delete more, and purge the trash.
	s.noError(s.holder().Delete(ctx, s.path, "late"))
	s.noError(s.put("overwritten", "new"))
	s.noError(s.holder().DeletePlace(ctx, "place", place))
	s.noError(s.vault.Gate.CustomerManager().PurgeTrash(ctx, s.alice.ID))

	// An upstream server has no trash, and its files are not in the backup.
	if s.vault.Config.Blobs == nil {
		s.restore(backup, s.configWith(noRows))
		s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 0)
		s.equal("stored files", s.storedFiles(), "overwritten unpurged")
		return
	}

	// A file that is deleted after the purge stays in the trash.
	s.noError(s.holder().Delete(ctx, s.path, "unpurged"))
	later := s.backup(true)
	s.restore(backup, s.configWith(noStores))
	s.equal("stored files", s.storedFiles(), "unpurged")
	s.equal("items in the trash", len(must(s.holder().Deleted(ctx))), 1)

	c := s.customer()
	s.equal("places", c.Places, int64(1))

	// The live bytes come from a.txt, which contains "hello". The deleted bytes come from the file "unpurged".
	s.equal("bytes", c.Bytes, int64(5))
	s.equal("deleted bytes", c.DeletedBytes, int64(8))

	// A backup from after the purge keeps the new version.
	s.restore(later, s.configWith(noStores))
	s.equal("stored files", s.storedFiles(), "new unpurged")
	s.equal("file names", s.fileNames(), "a.txt overwritten")
}

// checkEraseRemovesOrphans checks that an erase removes the erased customer's orphans, and no others.
func checkEraseRemovesOrphans(s storeScene) {
	ctx := s.Context()
	bob := s.NewPassport()
	carol := s.NewPassport()
	c := s.vault.Config
	s.addFolderWithFile(bob, "bob")
	backup := s.backup(false)

	// These files and folders are newer than the backup, so the restore will turn them into orphans.
	s.noError(s.put("alice-file", "alice-file"))
	s.addFolderWithFile(s.alice, "alice-place")
	s.addFolderWithFile(bob, "bob-later")
	s.addFolderWithFile(carol, "carol") // Carol is not in the backup at all
	if random := strings.Repeat("2", 26); c.Blobs != nil {
		s.noError(c.Blobs.Put(ctx, random, strings.NewReader("unknown")))
	} else {
		_, _, err := c.Upstream.Put(ctx, "s/"+random+"/", "unknown", upstream.Upload{Body: strings.NewReader("x"), Size: 1})
		s.noError(err)
	}

	// Restore only the rows, and erase Alice and Carol.
	s.restore(backup, s.configWith(noRows))
	g := s.vault.Gate
	for _, id := range []registry.ID{s.alice.ID, carol.ID} {
		s.equal("Erase found the customer", must(g.CustomerManager().Erase(ctx, id)), true)
	}
	s.noError(g.CheckIntegrityOfAllFiles(ctx))
	s.noError(g.RunMaintenance(ctx))
	s.equal("stored files", s.storedFiles(), "bob bob-later unknown")

	// Two orphans remain: the one of unknown origin, and Bob's.
	bobOrphans := must(g.FindOrphanedData(ctx, bob.ID))
	all := must(g.FindOrphanedData(ctx, ""))
	s.equal("orphans of Bob", len(bobOrphans), 1)
	s.equal("all orphans", len(all), 2)
	s.equal("the unknown orphan is traceable", all[0].Traceable, false)
	s.equal("Bob's orphan is traceable", all[1].Traceable, true)
	s.equal("traceable orphan", all[1], bobOrphans[0])
}

// checkReplayedEraseRemovesOrphans checks that replaying an erasure removes the customer's rows that the backup brought back, and
// the customer's orphan. The replay must keep the data that the customer stored after joining again.
func checkReplayedEraseRemovesOrphans(s storeScene) {
	ctx := s.Context()
	backup := s.backup(false)
	blobs := s.vault.Config.Blobs
	s.noError(s.put("erased", "erased"))
	answer, _ := s.send(s.holder(), "HEAD", s.path+"/erased", "")
	must(s.vault.Gate.CustomerManager().Erase(ctx, s.alice.ID))
	s.ExpireCaches()
	s.addFolderWithFile(s.alice, "again")
	if blobs != nil {
		s.noError(blobs.Put(ctx, strings.Trim(answer.Header.Get("Etag"), `"`), strings.NewReader("erased")))
	}
	s.restore(backup, s.configWith(noRows))
	s.equal("stored files", s.storedFiles(), "again")
}

// The upstream denies access to everything except Alice's folder. Erasing Alice still works, and only the search for orphans
// fails.
func TestEraseSucceedsIfUpstreamAllowsOnlyCustomerFolder(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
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

		s.noError(errOf(customers.Erase(t.Context(), s.alice.ID)))
		s.equal("traces on disk", filesWith(root, "hello"), "")
		s.errorIs(errOf(s.vault.Gate.FindOrphanedData(t.Context(), "")), errors.ErrUnsupported)
	})
}
