package replay

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage/boltdb"
	_ "github.com/dcann/dcann/internal/testkit" // skips fsync
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeWith returns a new store with these rows.
func storeWith(t *testing.T, content map[string]any) rows.Store {
	db, err := boltdb.Open(filepath.Join(t.TempDir(), "gate.db"))
	check(t, err)
	t.Cleanup(func() { check(t, db.Close()) })

	store := rows.NewStore(db)
	check(t, store.Update(t.Context(), rows.KeyGate, func(txn *rows.Txn) error {
		for key, row := range content {
			txn.Put(key, row)
		}
		return nil
	}))
	return store
}

var (
	place  = rows.Folder{Holder: "holder", ID: "place", Path: "folder", Act: 10}
	target = rows.FileLocation{Holder: place.Holder, Path: place.Path, Name: "file"}
)

// lineOf turns "COUNTER KIND OBJECT" into a journal line. OBJECT is "account", "place" (the folder), or a version of the file.
func lineOf(t *testing.T, text string) string {
	var object string
	entry := journal.NewEntry(place, "", "")
	_, err := fmt.Sscan(text, &entry.Counter, &entry.Kind, &object)
	check(t, err)

	switch object {
	case "place":
	case "account":
		entry.Subject = rows.PassportAlias(place.Holder)
	default:
		entry.Name = rows.HashedAlias(entry.Subject, target.Name)
		entry.Version = object
	}
	return fmt.Sprintf("\n%s %s ;\n", entry, journal.LineChecksum(entry.String()))
}

// fileStatus says whether the holder can read the file, or why not.
func fileStatus(txn *rows.Txn) string {
	var stored rows.Folder
	switch {
	case txn.Account(place.Holder).Blocked:
		return "blocked"
	case !txn.Get(rows.PrefixStrandFolder+place.Path, &stored):
		return "place gone"
	case stored.Deleted != "":
		return "place in trash"
	case txn.File(target) != nil:
		return "live"
	case len(rows.Scan[rows.RawValue](txn, rows.PrefixTrash, "", 1)) > 0:
		return "in trash"
	}
	return "gone"
}

// The store has an account, a folder and version v1 of a file, all at counter 10. It has lost v2. The entries may be in one
// journal, or in the journals of several gates, which replay them in any order and more than once.
func TestReplayIsIdempotentAndOrderIndependent(t *testing.T) {
	for entries, want := range map[string]string{
		"9 delete v1":                  "live",
		"11 delete v1":                 "in trash",
		"11 delete v1, 12 undelete v1": "live",
		"11 delete v1, 12 undelete v1, 13 delete v1": "in trash",
		"12 delete v2":                               "in trash",
		"12 delete v2, 13 undelete v2":               "live",
		"11 delete v1, 13 delete v2, 14 undelete v2": "in trash",
		"11 delete v1, 12 purge v1":                  "gone",
		"12 delete v2, 13 purge v2":                  "in trash",
		"9 remove v0":                                "live",
		"12 remove v2":                               "gone",
		"9 delete place":                             "live",
		"11 delete place":                            "place in trash",
		"11 delete place, 12 undelete place":         "live",
		"11 delete place, 12 purge place":            "place gone",
		"9 block account":                            "live",
		"11 block account":                           "blocked",
		"11 block account, 12 unblock account":       "live",
	} {
		var lines []string
		for text := range strings.SplitSeq(entries, ", ") {
			lines = append(lines, lineOf(t, text))
		}
		reversed := slices.Clone(lines)
		slices.Reverse(reversed)

		orders := map[string][]string{"together": {strings.Join(lines, "")}, "twice": slices.Repeat(lines, 2), "reversed": reversed}
		for order, journals := range orders {
			t.Run(entries+"/"+order, func(t *testing.T) {
				store := storeWith(t, map[string]any{
					rows.PrefixAccount + string(place.Holder):  rows.Account{Customer: true, Counter: 10, BlockAct: 10},
					rows.PrefixStrandFolder + place.Path:       place,
					rows.PrefixFile + target.RelativeURLPath(): rows.File{Blob: "v1", Counter: 10},
				})
				replayer := New(store, time.Now, t.TempDir())
				for _, text := range journals {
					check(t, replayer.Run(t.Context(), strings.NewReader(text)))
				}

				check(t, store.View(t.Context(), func(txn *rows.Txn) error {
					if got := fileStatus(txn); got != want {
						t.Errorf("got %q, want %q", got, want)
					}
					return nil
				}))
			})
		}
	}
}
