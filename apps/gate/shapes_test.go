package gate_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A shape is a type of data, such as "purchase". Its files are named SHAPE/MONTH.SOURCE.ndjson or SHAPE/current.ndjson.

// limitToShapes limits a grant to three shapes, and to the months since January 2026.
func limitToShapes(c *grant.Content) {
	c.Actions = []grant.Action{grant.Read, grant.Append}
	c.Shapes = []string{"viewing", "purchase", "name"}
	c.Since = "2026-01"
}

func namesOf(items []vault.Item, err error) string {
	var all []string
	for _, item := range must(items, err) {
		all = append(all, item.Name)
	}
	return strings.Join(all, " ")
}

func TestGrantWithShapesExposesOnlyMatchingFiles(t *testing.T) { withEachStore(t, checkShapes) }

// checkShapes checks that a grant limited to shapes exposes only the files of those shapes. The e2e tests run it on real servers
// too.
func checkShapes(s *scene) {
	shown := []string{"name/current.ndjson", "purchase/2026-01.amazon.ndjson", "purchase/2026-03.bank-2.ndjson"}

	// These files are too old, have a malformed name, or are outside the folders of the granted shapes.
	hidden := []string{"purchase/2025-12.amazon.ndjson", "purchase/2026-13.amazon.ndjson", "purchase/2026-02.Amazon.ndjson",
		"purchase/2026-02.ndjson", "purchase/2026-04.amazon.ndjson.bak", "purchase/2026-05.amazon.ndjson/secret", "purchase/notes.txt",
		"purchase/2026-02.caf\u00e9.ndjson", "purchases/2026-01.amazon.ndjson", "viewing/2025-01.netflix.ndjson",
		"transaction/2026-01.bank.ndjson", "old/purchase/2026-01.amazon.ndjson"}

	for _, name := range slices.Concat(shown, hidden) {
		s.noError(s.put(name, "of "+name))
	}
	shop := s.shopSession(s.giveGrant(limitToShapes))
	s.equal("file names", namesOf(shop.Files(s.Context(), s.path)), strings.Join(shown, " "))
	s.equal("file names", namesOf(shop.List(s.Context(), s.path, "")), "name/ purchase/")
	s.equal("file names", namesOf(shop.FilesWithPrefix(s.Context(), s.path, "purchase/2026-03.")), shown[2])

	for _, name := range shown {
		s.equal("content", must(s.get(shop, name)), "of "+name)
	}
	_, part := s.send(shop, "GET", s.path+"/"+shown[1], "", "Range", "bytes=0-1")
	s.equal("range", part, "of")

	checkHiddenNames(s, shop, append(hidden, "a.txt", "purchase", "purchase/2026-04.amazon.ndjson", "purchase/2026-05.amazon.ndjson",
		"purchase/2026-02.amazon.ndjson", "Purchase/2026-01.amazon.ndjson", "purchase/2026-01.AMAZON.ndjson",
		"purchase/2025%2D12.amazon.ndjson", "purchase/2026-02.cafe\u0301.ndjson", "purchase/2026-01.amazon.ndjson."))
	checkRecordAppends(s, shop)
}

// checkHiddenNames checks that the shop cannot distinguish the named files from files that do not exist.
func checkHiddenNames(s *scene, shop *vault.Session, names []string) {
	for _, how := range [][]string{{"GET"}, {"HEAD"}, {"GET", "Range", "bytes=999-"}, {"GET", "If-None-Match", "*"}} {
		describe := func(name string) string {
			answer, body := s.send(shop, how[0], s.path+"/"+name, "", how[1:]...)
			answer.Header.Del("Date")
			return fmt.Sprint(answer.StatusCode, answer.Header, body)
		}

		absent := describe("purchase/2026-09.none.ndjson")
		s.equal("status of an absent file", absent[:3], "404")
		for _, name := range names {
			if got := describe(name); got != absent {
				s.Errorf("%v %s: got %s, and for an absent file %s", how, name, got, absent)
			}
		}
	}

	// Paths that try to escape the shape's folder are rejected.
	for _, odd := range []string{"purchase/../a.txt", "purchase/%2e%2e/a.txt", "purchase%2F2025-12.amazon.ndjson", "purchase//",
		"purchase/2026-01.amazon.ndjson%00", `purchase%5C..%5Ca.txt`} {
		answer, _ := s.send(shop, "GET", s.path+"/"+odd, "")
		s.equal("status class of "+odd, answer.StatusCode/100, 4)
	}

	// If the grant covers none of a folder's files, the listing is identical to that of an empty folder.
	_, empty := s.send(s.holder(), "GET", s.path+"/none/", "")
	for _, folder := range []string{"viewing/", "transaction/", "old/", "old/purchase/", "Purchase/", "purchase/2026-05.amazon.ndjson/",
		"purchase/?prefix=2025", "purchase/?prefix=notes", "purchase/?after=2026-04", "?prefix=a", "?after=purchase/"} {
		_, listing := s.send(shop, "GET", s.path+"/"+folder, "", "Accept", "text/turtle")
		s.equal("listing of "+folder, listing, empty)
	}
}

// checkRecordAppends checks that the shop can append only to the granted shapes and months.
func checkRecordAppends(s *scene, shop *vault.Session) {
	add := func(shape, month string) (*grant.Receipt, error) {
		u := textUpload("{}\n")
		u.Shape = shape
		u.Month = month
		return shop.Append(s.Context(), s.path, u)
	}

	for _, shape := range []string{"purchase", "name"} {
		added := must(add(shape, "2026-07"))
		pattern := regexp.MustCompile(`^` + shape + `/2026-07\.added-[a-z2-7]{26}\.ndjson$`)
		s.equal(added.File+" is well-formed", pattern.MatchString(added.File), true)
		s.equal("content", must(s.get(shop, added.File)), "{}\n")
	}

	s.wantReason(grant.OutsideGrant, errOf(add("purchase", "2025-12")))
	s.wantReason(grant.OutsideGrant, errOf(add("transaction", "2026-07")))
	for _, bad := range []struct{ shape, month string }{
		{"", ""},
		{"name", ""},
		{"name", "current"},
		{"name", "current.ndjson"},
		{"", "2026-07"},
		{"purchase/..", "2026-07"},
		{"purchase", "2026-7"},
		{"purchase", "2026-07\n"},
	} {
		s.wantReason(vault.Invalid, errOf(add(bad.shape, bad.month)))
	}

	for _, method := range []string{"POST", "PUT"} {
		answer, _ := s.send(shop, method, s.path+"/name/current.ndjson?shape=name&month=2026-07", "{}")
		s.equal("status of "+method+" to a chosen file name", answer.StatusCode, http.StatusForbidden)
	}
}

// caseInsensitiveDir is a directory that finds a name in any case, as the disks of Windows and macOS do.
type caseInsensitiveDir struct{ webdav.Dir }

func (d caseInsensitiveDir) find(name string) (found string) {
	for part := range strings.SplitSeq(name, "/") {
		entries, _ := os.ReadDir(filepath.Join(string(d.Dir), found))
		if i := slices.IndexFunc(entries, func(e os.DirEntry) bool { return strings.EqualFold(e.Name(), part) }); i >= 0 {
			part = entries[i].Name()
		}
		found = path.Join(found, part)
	}
	return found
}

func (d caseInsensitiveDir) Stat(ctx context.Context, name string) (os.FileInfo, error) {
	return d.Dir.Stat(ctx, d.find(name))
}

func (d caseInsensitiveDir) OpenFile(ctx context.Context, name string, flag int, perm os.FileMode) (webdav.File, error) {
	return d.Dir.OpenFile(ctx, d.find(name), flag, perm)
}

// The grant does not cover a file whose stored name has capitals. This holds even if the upstream returns that file for the
// lower-case name.
func TestShapesAreEnforcedAtCaseInsensitiveUpstream(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newUpstreamScene(t, &webdav.Handler{FileSystem: caseInsensitiveDir{webdav.Dir(t.TempDir())}, LockSystem: webdav.NewMemLS()})
		shop := s.shopSession(s.giveGrant(limitToShapes))
		for _, name := range []string{"purchase/2026-01.Private.ndjson", "Viewing/2026-01.netflix.ndjson"} {
			s.noError(s.put(name, "hers"))
			s.equal("content", must(s.get(s.holder(), strings.ToLower(name))), "hers")
			s.wantReason(vault.NotFound, errOf(s.get(shop, strings.ToLower(name))))
		}

		s.equal("file names", namesOf(shop.Files(t.Context(), s.path)), "")
		s.equal("file names", namesOf(shop.List(t.Context(), s.path, "viewing")), "")
		answer, refusal := s.send(shop, "POST", s.path+"/?shape=viewing&month=2026-02", "{}")
		s.equal("HTTP status", answer.StatusCode, http.StatusConflict)
		s.notContains(refusal, "Viewing")
	})
}

func TestPagedListingIncludesOnlyGrantedFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.noError(s.vault.Gate.AddFiles(t.Context(), s.path, 2200, func(i int) string {
			return fmt.Sprintf("purchase/2026-01.s%04d.%s", i, []string{"ndjson", "txt"}[i%2])
		}))

		// The grant covers every second file. A page has 1,000 entries, and its cursor must not name a file outside the grant.
		shop := s.shopSession(s.giveGrant(limitToShapes))
		s.equal("listed files", len(must(shop.Files(t.Context(), s.path))), 1100)
		_, page := s.send(shop, "GET", s.path+"/purchase/", "")
		s.contains(page, `"next":"2026-01.s1998.ndjson"`)
		s.notContains(page, "txt")

		for _, name := range []string{"a", "a.txt2/b", "b"} {
			s.noError(s.put(name, "x"))
		}
		for query, want := range map[string]string{
			"prefix=a":         "a a.txt a.txt2/",
			"prefix=a&after=a": "a.txt a.txt2/",
			"prefix=a&after=b": "",
			"prefix=b&after=a": "b",
			"prefix=%00":       "",
		} {
			_, page := s.send(s.holder(), "GET", s.path+"/?"+query, "")
			var got []string
			for _, m := range regexp.MustCompile(`"name":"(.*?)"`).FindAllStringSubmatch(page, -1) {
				got = append(got, m[1])
			}
			s.equal("listing with "+query, strings.Join(got, " "), want)
		}
	})
}

// An open grant lets anyone read without a token, but only the shapes and months that the grant names.
func TestGrantToAnyoneExposesOnlyGrantedFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.path = s.alice.AddStrand(s.vault, "open", registry.Public, gatetest.Purchases).Strand.Path
		s.giveGrant(func(c *grant.Content) {
			c.Grantee = grant.Grantee{ID: grant.Anyone}
			c.Nonce = ""
			c.Purpose = ""
			c.Terms = &grant.Terms{URI: "https://licence.example/"}
			c.Shapes = []string{"purchase"}
			c.Since = "2026-01"
		})

		for name, status := range map[string]int{"purchase/2026-01.a.ndjson": 200, "purchase/2025-12.a.ndjson": 404, "a.txt": 404} {
			s.noError(s.put(name, "x"))
			answer, _ := s.send(nil, "GET", s.path+"/"+name, "")
			s.equal("status of "+name, answer.StatusCode, status)
		}
	})
}

func TestReplacementGrantCannotWidenAccess(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		old := s.giveGrant(limitToShapes)
		replace := func(since string, shapes ...string) error {
			c := old.Successor(s.Now())
			c.Shapes = shapes
			c.Since = since
			return errOf(s.holder().Replace(t.Context(), old.Name, s.alice.GiveGrant(s.vault, c)))
		}

		// The replacement grant is rejected if it is wider than the old grant: it has no limits, no first month, an earlier first
		// month, or an extra shape. A later first month is accepted.
		s.wantReason(vault.Conflict, replace(""))
		s.wantReason(vault.Conflict, replace("", "purchase"))
		s.wantReason(vault.Conflict, replace("2025-12", "purchase"))
		s.wantReason(vault.Conflict, replace("2026-01", "purchase", "transaction"))
		s.noError(replace("2026-02", old.Shapes...))
	})
}

// decodeAsLegacy decodes a row as a gate of an earlier release does.
func decodeAsLegacy[T any](s *scene, rows storage.Rows, key string) (row T) {
	s.noError(rows.View(s.Context(), func(r storage.Reader) error { return cbor.Unmarshal(must(r.Get(key)), &row) }))
	return row
}

// formatOf returns the format version of a store.
func formatOf(s *scene, rows storage.Rows) int {
	return decodeAsLegacy[struct{ Format int }](s, rows, "!gate").Format
}

func TestGrantWithShapesSurvivesRestart(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := s.giveGrant(limitToShapes)

		s.vault.SetHandler(s.vault.StartAnotherGate())
		s.wantReason(vault.NotFound, s.read(s.shopSession(g)))
		detail := must(s.shopSession(g).Token(t.Context())).Details[0]
		s.equal("classes", fmt.Sprint(detail.Classes[detail.Locations[0]]), "["+gatetest.Purchases+"]")

		// An earlier release cannot enforce shapes, so it must find no actions in this grant. It reads only Content, so the row
		// stores the actions in a separate field.
		row := decodeAsLegacy[struct{ Content grant.Content }](s, s.vault.Config.Rows, "g/"+string(g.Name))
		s.equal("issuer", row.Content.Iss, s.alice.ID)
		s.equal("actions", len(row.Content.Actions), 0)
	})
}

// BenchmarkListMonth lists one month's ten files under a grant, in a strand with 50,000 files and in one with 500. The ratio of
// their rates must be at least 0.5.
func BenchmarkListMonth(b *testing.B) {
	lister := func(files int) func(int) float64 {
		s := sceneIn(gatetest.New(b), nil)
		month := func(i int) string {
			return time.Date(2026, time.Month(1+i/10), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
		}
		s.noError(s.vault.Gate.AddFiles(b.Context(), s.path, files, func(i int) string {
			return fmt.Sprintf("purchase/%s.s%d.ndjson", month(i), i%10)
		}))
		shop := s.shopSession(s.giveGrant(limitToShapes))
		return func(int) float64 {
			return rate(benchSize(2000, 20), func(i int) {
				if n := len(must(shop.FilesWithPrefix(b.Context(), s.path, "purchase/"+month(i*7919%files)+"."))); n != 10 {
					b.Errorf("the month has %d files, want 10", n)
				}
			})
		}
	}
	compare(b, lister(benchSize(50_000, 1000)), lister(500))
}
