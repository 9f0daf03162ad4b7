package gate_test

import (
	"cmp"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry/vault"
)

// contractServer is an in-memory upstream. It follows docs/apps/upstream.md, except for one configurable violation, the mistake.
type contractServer struct {
	recursive bool // DELETE of a non-empty folder removes its contents instead of returning 409

	mu      sync.Mutex
	mistake string
	delay   time.Duration // added to each request
	// The callback "refuses" returns an error status for a request, or 0 to serve the request. It may be nil.
	refuses func(method, path string) (status int)
	files   map[string]string // contents by path
	log     []string          // method and path of each request received
}

const (
	omitsSubfolders = "listing omits subfolders"
	stopsAt100      = "listing stops at 100"
	stopsAt1000     = "listing stops at 1000"
	noFolders       = "no folders"
	onlyRoot        = "no folder but the root"
	keepsFiles      = "DELETE keeps the file"
	keepsFolders    = "DELETE keeps the folder"
	deletesByPrefix = "DELETE of a folder takes its name for a prefix"
	plainJSON       = "listing has a plain media type"
	anyFolder       = "200 for any folder"
	unencodedIDs    = "unencoded IDs"
	wrongSizes      = "wrong sizes"
	forbidsPropfind = "403 for PROPFIND"

	// These are quirks, which the upstream contract allows.
	refusesPercent = "refuses % in a name"
	storesNFD      = "stores names in NFD"
	lowersCase     = "stores names in lower case"
	bareColons     = "IDs with a bare colon"
	bareETags      = "ETags without quotes"
	hidesDotFiles  = "hides dot files"
)

// For each mistake, the table "mistakes" holds substrings of the failure that "dcann gate check" must report.
var mistakes = map[string][]string{
	omitsSubfolders: {"GET /dcann-scratch-", `expected a listing with the subfolder "sub/"`},
	stopsAt100:      {"GET /dcann-scratch-", "/many/: expected one listing with all 1001 files, but it has 100"},
	stopsAt1000:     {"GET /dcann-scratch-", "but it has 1000"},
	noFolders:       nil,
	onlyRoot:        {"GET /dcann-scratch-", "must answer 404 to HEAD of its root"},
	keepsFiles:      {"HEAD /dcann-scratch-", "expected 404 after a DELETE of this file, but got 200"},
	keepsFolders:    {"HEAD /dcann-scratch-", "expected 404 after a DELETE of the folder"},
	deletesByPrefix: {"HEAD /dcann-scratch-", "/sub.txt: expected 200"},
	plainJSON:       {"GET /dcann-scratch-", `must be application/ld+json, and is "application/json"`},
	anyFolder:       {"HEAD /dcann-scratch-", "/absent/: expected 404 for a folder that does not exist, but got 200"},
	unencodedIDs:    {"GET /dcann-scratch-", `"5% more.txt" is not a percent-encoded URL`},
	wrongSizes:      {"GET /dcann-scratch-", "with the size 7"},
	forbidsPropfind: {"PROPFIND /dcann-scratch-", "/absent/: expected 405", "403"},
}

func (c *contractServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var delay time.Duration
	c.with(func() { delay = c.delay })
	time.Sleep(delay)

	c.mu.Lock()
	defer c.mu.Unlock()
	path := r.URL.Path
	c.log = append(c.log, r.Method+" "+path)
	switch c.mistake {
	case storesNFD:
		path = norm.NFD.String(path)
	case lowersCase:
		path = strings.ToLower(path)
	}

	refusal := 0
	if c.refuses != nil {
		refusal = c.refuses(r.Method, path)
	}

	content, exists := c.files[path]
	switch {
	case c.mistake == forbidsPropfind && r.Method == "PROPFIND":
		w.WriteHeader(http.StatusForbidden)
	case c.mistake == refusesPercent && r.Method == "PUT" && strings.Contains(path, "%"):
		w.WriteHeader(http.StatusBadRequest)
	case !slices.Contains([]string{"GET", "HEAD", "PUT", "DELETE"}, r.Method):
		w.WriteHeader(http.StatusMethodNotAllowed)
	case refusal != 0:
		w.WriteHeader(refusal)
	case strings.HasSuffix(path, "/"):
		c.serveFolder(w, r.Method, path)
	case r.Method == "PUT":
		c.files[path] = string(body)
	case !exists:
		w.WriteHeader(http.StatusNotFound)
	case r.Method != "DELETE":
		if c.mistake == bareETags {
			w.Header().Set("Etag", fmt.Sprintf("%x", sha256.Sum256([]byte(content))))
		}
		w.Header().Set("Content-Length", fmt.Sprint(len(content)))
		fmt.Fprint(w, content)
	case c.mistake != keepsFiles:
		delete(c.files, path)
	}
}

func (c *contractServer) serveFolder(w http.ResponseWriter, method, dir string) {
	children := c.children(dir)
	absent := len(children) == 0 && c.mistake != anyFolder || c.mistake == onlyRoot
	switch {
	case c.mistake == noFolders, absent && dir != "/":
		w.WriteHeader(http.StatusNotFound)
	case method != "DELETE":
		c.list(w, children)
	case c.mistake == keepsFolders:
	case !c.recursive && c.mistake != deletesByPrefix && len(children) > 0:
		w.WriteHeader(http.StatusConflict)
	case c.mistake != keepsFiles:
		if c.mistake == deletesByPrefix {
			dir = strings.TrimSuffix(dir, "/")
		}
		maps.DeleteFunc(c.files, func(path, _ string) bool { return strings.HasPrefix(path, dir) })
	}
}

// children returns the sizes of a folder's children by their names.
func (c *contractServer) children(dir string) map[string]int {
	children := map[string]int{}
	for path, content := range c.files {
		if rest, inside := strings.CutPrefix(path, dir); inside {
			children[strings.SplitAfter(rest, "/")[0]] = len(content)
		}
	}
	return children
}

func (c *contractServer) list(w http.ResponseWriter, children map[string]int) {
	limit := cmp.Or(map[string]int{stopsAt100: 100, stopsAt1000: 1000}[c.mistake], len(children))
	var contains []map[string]any
	for _, name := range slices.Sorted(maps.Keys(children)) {
		if len(contains) == limit || c.mistake == omitsSubfolders && strings.HasSuffix(name, "/") {
			continue
		}
		if c.mistake == hidesDotFiles && name[0] == '.' {
			continue
		}
		item := map[string]any{"id": (&url.URL{Path: name}).String(), "size": children[name]}
		switch c.mistake {
		case unencodedIDs:
			item["id"] = name
		case bareColons:
			item["id"] = strings.TrimPrefix(item["id"].(string), "./")
		case wrongSizes:
			item["size"] = 4096
		}
		contains = append(contains, item)
	}

	w.Header().Set("Content-Type", "application/ld+json")
	if c.mistake == plainJSON {
		w.Header().Set("Content-Type", "application/json")
	}
	_ = json.MarshalWrite(w, map[string]any{"contains": append([]map[string]any{}, contains...)})
}

// The "with" method runs fn under the server's lock, so that no request is served meanwhile.
func (c *contractServer) with(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

// count returns the number of files whose path has this prefix.
func (c *contractServer) count(prefix string) (n int) {
	c.with(func() {
		for path := range c.files {
			if strings.HasPrefix(path, prefix) {
				n++
			}
		}
	})
	return n
}

func TestUpstreamCheckDetectsEachContractViolation(t *testing.T) {
	t.Parallel()
	for _, mistake := range append(slices.Sorted(maps.Keys(mistakes)), "") {
		t.Run(cmp.Or(mistake, "none"), func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				server := &contractServer{mistake: mistake, recursive: true, files: map[string]string{"/s/a": "a customer's"}}
				var failures error
				var notes string
				for _, f := range upstreamOf(t, server).RunCompatibilityChecks(t.Context()) {
					failures = errors.Join(failures, f.Err)
					notes += f.Quirk
				}

				want := mistakes[mistake]
				missing := func(part string) bool { return !strings.Contains(fmt.Sprint(failures), part) }
				if (failures == nil) != (want == nil) || slices.ContainsFunc(want, missing) {
					t.Errorf("got the failures %v, want %q", failures, want)
				}
				if strings.Contains(notes, "lists no folders") != (mistake == noFolders) {
					t.Errorf("got the notes %q, want one about folders only for a server without them", notes)
				}

				if left := server.count("/dcann-scratch-"); left > 0 && missing("Delete the test folder") {
					t.Errorf("%d test files are left, and no failure says so", left)
				} else if left > 0 && mistake != keepsFiles {
					t.Errorf("%d test files are left", left)
				}
				for _, request := range server.log {
					if _, path, _ := strings.Cut(request, " "); path != "/" && !strings.HasPrefix(path, "/dcann-scratch-") {
						t.Errorf("%s is outside the scratch folder", request)
					}
				}
			})
		})
	}
}

// aliceFiles returns how many files newContractScene puts in Alice's folder. The number is large enough to trigger the server's
// truncation of listings.
func aliceFiles(mistake string) int {
	if mistake == stopsAt1000 {
		return 1003
	}
	return 123
}

// newContractScene returns a scene whose upstream starts to make the given mistake after setup. Alice's folder contains a
// subfolder, and a file whose name needs percent-encoding.
func newContractScene(t *testing.T, mistake string, recursive bool) (*scene, *contractServer) {
	server := &contractServer{recursive: recursive, files: map[string]string{}}
	s := newUpstreamScene(t, server)
	server.with(func() {
		server.mistake = mistake
		server.files["/"+s.path+"/2026/receipt"] = "x"
		server.files["/"+s.path+"/a#b"] = "x"
		for i := range aliceFiles(mistake) - 3 {
			server.files[fmt.Sprintf("/%s/f%03d", s.path, i)] = "x"
		}
	})
	return s, server
}

// moveAway sends the requests that a wallet sends to the old vault during a move. It returns the number of files in the vault's
// listing.
func (s *scene) moveAway() (copied int, _ error) {
	holder := s.holder()
	to := vault.End{Provider: s.shop.ID, Path: "s/new"}
	for _, freeze := range []bool{false, true} {
		if _, err := holder.Move(s.Context(), "purchases", vault.PlaceRequest{Path: s.path, To: to, Freeze: freeze}); err != nil {
			return 0, err
		}
	}

	files, _, err := holder.Walk(s.Context(), s.path)
	if err != nil {
		return 0, err
	}
	var names []string
	for _, file := range files {
		names = append(names, file.Name)
	}
	return len(files), holder.DeleteMoved(s.Context(), "purchases", s.path, names, vault.CopiedAll)
}

// The gate tests its upstream automatically, even if the operator never ran "dcann gate check". If the upstream is faulty, a move
// must fail, and an erasure must report the folders in which files may remain.
func TestFaultyUpstreamDoesNotCauseDataLoss(t *testing.T) {
	t.Parallel()
	for mistake := range mistakes {
		if mistake == unencodedIDs { // the gate's automatic test uses no names that need encoding
			continue
		}
		for _, recursive := range []bool{true, false} {
			t.Run(fmt.Sprint(mistake, ", recursive ", recursive), func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) {
					s, server := newContractScene(t, mistake, recursive)
					if mistake == noFolders || mistake == onlyRoot { // the gate could never have seen the folder on such a server
						s.noError(s.vault.Config.Rows.Update(t.Context(), forgetFolder(s.path)))
					}
					checkMoveIsRefused(s, mistake)
					s.equal("files after the move", server.count("/"+s.path+"/"), aliceFiles(mistake))
					checkEraseNamesRemains(s, server)
				})
			})
		}
	}
}

func forgetFolder(path string) func(storage.Tx) error {
	return func(tx storage.Tx) error { return tx.Delete(rows.PrefixFolderSeen + path) }
}

func checkMoveIsRefused(s *scene, mistake string) {
	ctx := s.Context()
	s.wantReason(vault.UnsafeStorage, errOf(s.moveAway()))
	arriving := vault.PlaceRequest{From: vault.End{Provider: s.shop.ID, Path: "s/old"}}
	s.wantReason(vault.UnsafeStorage, errOf(s.holder().Move(ctx, "other", arriving)))
	if mistake != noFolders {
		s.wantReason(vault.UnsafeStorage, s.holder().DeletePlace(ctx, "purchases", s.path))
	}

	s.noError(s.read(s.shopSession(s.giveGrant(nil))))
	s.AdvanceClock(10 * time.Second)
	warned := strings.Contains(fmt.Sprint(warningsOf(s.vault.Gate.ReadinessChecks(ctx))), "run dcann gate check")
	s.equal("a warning of the failed test", warned, mistake != noFolders)
}

func checkEraseNamesRemains(s *scene, server *contractServer) {
	ctx := s.Context()
	customers := s.vault.Gate.CustomerManager()
	for run := range 2 {
		_, err := customers.BeginErase(ctx, s.alice.ID)
		if run > 0 && err == nil { // the quick upstream test passed, which is enough to trust an empty listing
			s.equal("mistake of a server that completes an erase", server.mistake, stopsAt1000)
			s.equal("files after the erase", server.count("/s/"), 0)
			return
		}
		s.errorIs(err, gate.ErrFilesMayRemainUpstream)
		s.contains(err.Error(), " under "+s.path+"/, because ")
		s.equal("remaining rows", rowsWith(s.vault.Config.Rows, string(s.alice.ID)), "")
		customers = s.restart(func(*gate.Config) {})
	}

	server.with(func() { clear(server.files) })
	s.equal("confirmed folders", fmt.Sprint(must(customers.ConfirmUpstreamFoldersDeleted(ctx, s.alice.ID))), "["+s.path+"/]")
	s.noError(errOf(customers.Erase(ctx, s.alice.ID)))
	s.equal("rows of the folder", rowsWith(s.vault.Config.Rows, s.path+"/"), "")
}

func TestMoveDeletesUpstreamFilesOneByOne(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, server := newContractScene(t, "", true)
		s.equal("copied files", must(s.moveAway()), aliceFiles(""))
		s.equal("files after the move", server.count("/"), 0)

		deletions := slices.DeleteFunc(slices.Clone(server.log), func(r string) bool { return !strings.HasPrefix(r, "DELETE /s/") })
		s.equal("deletions", len(deletions), aliceFiles(""))
		s.equal("a folder was deleted", slices.ContainsFunc(deletions, func(r string) bool { return strings.HasSuffix(r, "/") }), false)

		s.noError(errOf(s.vault.Gate.CustomerManager().Erase(t.Context(), s.alice.ID)))
		s.equal("tests", strings.Count(strings.Join(server.log, "\n"), "/many/1000"), 1)
	})
}

// A small folder can move immediately. A large folder must wait for the full upstream test. The request to move the folder starts
// that test, which keeps running after the request has returned.
func TestMoveWaitsForSlowUpstreamCheck(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		small := newUpstreamScene(t, &contractServer{recursive: true, delay: 100 * time.Millisecond, files: map[string]string{}})
		small.equal("copied files", must(small.moveAway()), 1)

		large, server := newContractScene(t, "", true)
		server.with(func() { server.delay = 100 * time.Millisecond })
		large.equal("copied files", must(large.moveAway()), aliceFiles(""))
	})
}

// Deleting a small folder runs only the quick upstream test. The gate must still run the full test before a large folder moves.
func TestLargeMoveIsRefusedIfUpstreamTruncatesListings(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, server := newContractScene(t, stopsAt1000, true)
		other := must(s.holder().Place(t.Context(), "other", ""))
		s.noError(s.holder().DeletePlace(t.Context(), "other", other.Path))

		s.wantReason(vault.UnsafeStorage, errOf(s.moveAway()))
		s.equal("files after the move", server.count("/s/"), aliceFiles(stopsAt1000))
	})
}

// fillUp makes the server reject uploads with 507 while it stores at least the given number of files.
func (c *contractServer) fillUp(files int) {
	c.with(func() {
		c.refuses = func(method, _ string) int {
			if method == "PUT" && len(c.files) >= files {
				return http.StatusInsufficientStorage
			}
			return 0
		}
	})
}

// An upstream that is out of space cannot store the gate's test files. The holder can still copy the files to another vault, but
// the gate keeps the old folder until the upstream test shows that listings are complete.
func TestMoveKeepsOldFolderIfUpstreamIsFull(t *testing.T) {
	t.Parallel()
	for _, room := range []int{0, 50} {
		t.Run(fmt.Sprint("room for ", room), func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s, server := newContractScene(t, "", true)
				server.fillUp(aliceFiles("") + room)
				copied, err := s.moveAway()
				s.equal("copied files", copied, aliceFiles(""))
				s.wantReason(vault.UnsafeStorage, err)
				s.equal("files after the move", server.count("/"), aliceFiles(""))

				server.fillUp(2000)
				s.noError(s.holder().DeletePlace(t.Context(), "purchases", s.path))
				s.equal("files once there is room", server.count("/"), 0)
			})
		})
	}
}

// Deleting the folder frees enough space for the upstream test, which the gate needs to confirm the deletion.
func TestHolderCanDeleteFolderOnFullUpstream(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, server := newContractScene(t, stopsAt1000, true)
		server.with(func() { server.mistake = "" })
		server.fillUp(aliceFiles(stopsAt1000) + 10)
		s.noError(s.holder().DeletePlace(t.Context(), "purchases", s.path))
		s.equal("files after the deletion", server.count("/"), 0)
	})
}

func TestMoveSucceedsIfUpstreamAllowsOnlyCustomerFolders(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, server := newContractScene(t, "", true)
		server.with(func() {
			server.refuses = func(_, path string) int {
				if !strings.HasPrefix(path, "/s/") {
					return http.StatusForbidden
				}
				return 0
			}
		})
		arriving := vault.PlaceRequest{From: vault.End{Provider: s.shop.ID, Path: "s/old"}}
		s.noError(errOf(s.holder().Move(t.Context(), "other", arriving)))
		s.equal("copied files", must(s.moveAway()), aliceFiles(""))
		s.equal("files after the move", server.count("/"), 0)
	})
}

// The server allows 50 requests a second. The upstream test sends more than that in a burst, which must not fail the move.
func TestMoveSucceedsDespiteUpstreamRateLimit(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				server := &contractServer{files: map[string]string{}}
				s := newUpstreamScene(t, server)
				perSecond := map[int64]int{}
				server.with(func() {
					server.refuses = func(_, _ string) int {
						perSecond[time.Now().Unix()]++
						if perSecond[time.Now().Unix()] > 50 {
							return status
						}
						return 0
					}
				})

				s.equal("copied files", must(s.moveAway()), 1)
				s.equal("files after the move", server.count("/"), 0)
			})
		})
	}
}

func TestEraseRetrySucceedsAfterUpstreamIsRepaired(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, server := newContractScene(t, keepsFiles, true)
		customers := s.vault.Gate.CustomerManager()
		s.wantReason(vault.UpstreamFailed, s.holder().Delete(t.Context(), s.path, "a.txt"))
		s.errorIs(errOf(customers.Erase(t.Context(), s.alice.ID)), gate.ErrFilesMayRemainUpstream)

		server.with(func() { server.mistake = "" })
		s.AdvanceClock(time.Minute)
		s.noError(errOf(customers.Erase(t.Context(), s.alice.ID)))
		s.equal("files after the erase", server.count("/s/"), 0)
	})
}

func TestGateServesFilesIfUpstreamCannotListFolders(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newUpstreamScene(t, &contractServer{mistake: noFolders, files: map[string]string{}})
		customers := s.vault.Gate.CustomerManager()
		s.noError(s.holder().Delete(t.Context(), s.path, "a.txt"))
		s.noError(s.put("b.txt", "b"))
		s.noError(s.put("2026/März.txt", "c"))
		s.wantReason(vault.FilesRemain, s.holder().DeletePlace(t.Context(), "purchases", s.path))
		s.noError(s.holder().DeletePlace(t.Context(), "purchases", s.path))
		s.equal("folders confirmed before the erase", len(must(customers.ConfirmUpstreamFoldersDeleted(t.Context(), s.alice.ID))), 0)

		_, err := customers.Erase(t.Context(), s.alice.ID)
		s.errorIs(err, gate.ErrFilesMayRemainUpstream)
		s.contains(err.Error(), s.path+"/, because the upstream lists no folders")

		// The folder cannot be assigned to another customer until the provider confirms that its files are deleted.
		bob := s.NewPassport().ID
		s.wantReason(vault.Conflict, errOf(s.vault.Gate.AssignFolder(t.Context(), bob, "purchases", s.path)))
		must(customers.ConfirmUpstreamFoldersDeleted(t.Context(), s.alice.ID))
		must(s.vault.Gate.AssignFolder(t.Context(), bob, "purchases", s.path))
		s.noError(errOf(customers.Erase(t.Context(), s.alice.ID)))
	})
}
