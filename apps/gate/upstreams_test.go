package gate_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The method files returns the content of each of Alice's files below a folder.
func (s *scene) files(folder string) map[string]string {
	s.Helper()
	holder := s.holder()
	all := map[string]string{}
	items, omitted, err := holder.Walk(s.Context(), s.path)
	s.noError(err)
	s.equal("omitted files", omitted, 0)

	for _, item := range items {
		if name, ok := strings.CutPrefix(item.Name, folder); ok {
			all[name] = must(s.get(holder, item.Name))
			s.equal("size of "+item.Name, item.Size, int64(len(all[name])))
		}
	}
	return all
}

// checkFileNames checks that each file is either stored under exactly its name, or refused. Some names must work everywhere.
func checkFileNames(s *scene) {
	everywhere := []string{"Notes.txt", "Docs/a.txt", "日本 caf\u00e9.txt", "Annual%20Report.pdf", "Annual Report.pdf"}
	stored := map[string]string{}
	for _, name := range append(everywhere, "notes.txt", "docs/b.txt", "日本 CAF\u00c9.txt", ".git/config", ".sabredav", "a:b", "a%3Ab",
		`a?*"<|>`, "a&#+;['] 100%", "dot.", " space ", "index.html", strings.Repeat("n", 255)) {
		err := s.put("names/"+name, "of "+name)
		if err == nil {
			stored[name] = "of " + name
			continue
		}

		refused := errors.Is(err, vault.Invalid) || errors.Is(err, vault.Conflict)
		if !refused || slices.Contains(everywhere, name) {
			s.Errorf("Put of %q: got %v, want success or, for an unusual name, Invalid or Conflict", name, err)
		}
	}

	// A case-insensitive server has refused the upload of notes.txt above. At such a server, deleting notes.txt must not remove
	// Notes.txt.
	if _, both := stored["notes.txt"]; !both {
		if err := s.holder().Delete(s.Context(), s.path, "names/notes.txt"); err == nil {
			s.Error("Delete of notes.txt succeeded, want an error: only Notes.txt exists")
		}
	}
	if got := s.files("names/"); !maps.Equal(got, stored) {
		s.Errorf("got      %q\nexpected %q", got, stored)
	}
}

// checkBytesUnchanged stores content that a server might decompress or reformat, with a known and an unknown size.
func checkBytesUnchanged(s *scene) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte("unpacked"))
	s.noError(w.Close())
	large := strings.Repeat("\x00\xff\r\n", 50_000)
	holder := s.holder()
	stored := map[string]string{}

	for _, f := range []struct{ name, mediaType, content string }{
		{name: "a.gz", mediaType: "application/gzip", content: packed.String()},
		{name: "empty", mediaType: "", content: ""},
		{name: "large", mediaType: "", content: large},
		{name: "a.ttl", mediaType: "text/turtle", content: "<#a>   <#b> <#c> . # as typed"},
		{name: "a.jsonld", mediaType: "application/ld+json", content: `{ "@id":  "#a" }`},
	} {
		for prefix, size := range map[string]int64{"known-": int64(len(f.content)), "unknown-": -1} {
			u := vault.Upload{Body: strings.NewReader(f.content), Size: size, Type: f.mediaType}
			s.noError(holder.Put(s.Context(), s.path, "bytes/"+prefix+f.name, u))
			stored[prefix+f.name] = f.content
		}
	}

	s.equal("contents are intact", maps.Equal(s.files("bytes/"), stored), true)
	answer, _ := s.send(holder, "GET", s.path+"/bytes/known-a.gz", "", "Accept-Encoding", "gzip")
	s.equal("Content-Encoding", answer.Header.Get("Content-Encoding"), "")

	shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Append} }))
	added := must(shop.Append(s.Context(), s.path, vault.Upload{Body: strings.NewReader(large), Size: -1}))
	s.equal("content is intact", must(s.get(holder, added.File)) == large, true)
}

// checkFailedUploadKeepsFile checks that an upload that is interrupted, or has a wrong digest, neither changes nor creates a
// file.
func checkFailedUploadKeepsFile(s *scene) {
	holder := s.holder()
	before := len(must(holder.List(s.Context(), s.path, "")))
	token := must(holder.Token(s.Context())).AccessToken
	other := sha256.Sum256([]byte("other"))

	for _, name := range []string{"a.txt", "new.txt"} {
		for _, size := range []int64{400_000, -1} {
			cut := io.MultiReader(bytes.NewReader(make([]byte, 300_000)), iotest.ErrReader(io.ErrUnexpectedEOF))
			r := httptest.NewRequest("PUT", s.vault.URL+s.path+"/"+name, cut)
			r.Header.Set("Authorization", "Bearer "+token)
			r.ContentLength = size
			w := httptest.NewRecorder()
			s.vault.Gate.ServeHTTP(w, r) // unlike an HTTP request, this call returns only after the gate's cleanup
			s.equal("status of the broken upload of "+name, w.Code, http.StatusBadRequest)
		}

		for _, content := range []string{"", "changed"} {
			answer, problem := s.send(holder, "PUT", s.path+"/"+name, content,
				"Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(other[:])+":")
			s.equal("status class with a wrong digest for "+name, answer.StatusCode/100, 4)
			s.contains(problem, "digest")
		}
	}

	s.noError(s.read(holder))
	s.equal("listed files", len(must(holder.List(s.Context(), s.path, ""))), before)
}

// checkPreconditions checks conditional requests, which the gate must enforce even if the server ignores them.
func checkPreconditions(s *scene) {
	holder := s.holder()
	expect := func(status int, method, content string, header ...string) (etag string) {
		s.Helper()
		answer, _ := s.send(holder, method, s.path+"/guarded", content, header...)
		s.equal("status of "+method+" "+strings.Join(header, " "), answer.StatusCode, status)
		return answer.Header.Get("Etag")
	}
	expect(412, "PUT", "0", "If-Match", "*")

	// Of four concurrent creates, one wins.
	var wg sync.WaitGroup
	var winners atomic.Int32
	for range 4 {
		wg.Go(func() {
			u := textUpload("1")
			u.New = true
			if err := holder.Put(s.Context(), s.path, "guarded", u); err == nil {
				winners.Add(1)
			} else if !errors.Is(err, vault.Precondition) {
				s.Errorf("concurrent create: got %v, want success or %v", err, vault.Precondition)
			}
		})
	}
	wg.Wait()
	s.equal("successful creates", winners.Load(), int32(1))

	// A condition that does not hold changes nothing.
	expect(412, "PUT", "22", "If-Match", `"another"`)
	expect(412, "PUT", "22", "If-Unmodified-Since", time.Unix(1e9, 0).UTC().Format(http.TimeFormat))
	expect(412, "DELETE", "", "If-Match", `"another"`)
	s.equal("content of guarded", must(s.get(holder, "guarded")), "1")

	// With the current ETag, writing and deleting succeed.
	etag := expect(200, "HEAD", "")
	expect(204, "PUT", "333", "If-Match", etag)
	etag = expect(204, "PUT", "4444")
	expect(204, "DELETE", "", "If-Match", etag)
	expect(404, "DELETE", "")
}

// checkFileFolderConflicts checks that a folder cannot be used as a file, nor a file as a folder.
func checkFileFolderConflicts(s *scene) {
	s.noError(s.put("folder/file", "kept"))
	s.wantReason(vault.Conflict, s.holder().Delete(s.Context(), s.path, "folder"))
	s.wantReason(vault.Conflict, s.put("folder", "x"))
	s.wantReason(vault.Conflict, s.put("folder/file/below", "x"))
	s.wantReason(vault.NotFound, errOf(s.get(s.holder(), "folder")))
	s.equal("content of folder/file", must(s.get(s.holder(), "folder/file")), "kept")
}

// revision returns a file's revision. Revisions number the consecutive writes that the gate has made to the file.
func (s *scene) revision(as *vault.Session, name string) vault.Revision {
	answer := must(as.Get(s.Context(), s.path, name))
	defer answer.Body.Close()
	return vault.RevisionIn(answer.Header)
}

// checkRevisions checks revisions, which consist of a random series name and a number. An overwrite must keep the name and
// increment the number. A deletion must remove the revision's row.
func checkRevisions(s *scene) {
	s.noError(s.put("revised.txt", "first"))
	first := s.revision(s.holder(), "revised.txt")
	s.noError(s.put("revised.txt", "second"))
	s.equal("revision", s.revision(s.holder(), "revised.txt"),
		vault.Revision{Series: first.Series, Number: 2, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte("second")))})
	s.noError(s.holder().Delete(s.Context(), s.path, "revised.txt"))
	s.equal("remaining rows", rowsWith(s.vault.Config.Rows, first.Series), "")
}

func TestFileRevisionIsHiddenFromCompanies(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newUpstreamScene(t, webDAV(t.TempDir()))
		revision := s.revision(s.holder(), "a.txt")
		s.equal("revision number", revision.Number, int64(1))
		s.equal("series is stored", rowsWith(s.vault.Config.Rows, revision.Series) != "", true)
		s.equal("revision for a company", s.revision(s.shopSession(s.giveGrant(nil)), "a.txt"), vault.Revision{})
		must(s.vault.Gate.CustomerManager().Erase(t.Context(), s.alice.ID))
		s.equal("remaining rows", rowsWith(s.vault.Config.Rows, revision.Series), "")
	})
}

func TestRevisionNumberIsResetAfterUpstreamEditOrRestore(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		root := t.TempDir()
		edits := make(chan string, 1)
		server := webDAV(root)
		s := newUpstreamScene(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && len(edits) > 0 {
				if err := os.WriteFile(<-edits, []byte("edited at the upstream"), 0o600); err != nil {
					t.Error(err)
				}
			}
			server.ServeHTTP(w, r)
		}))

		overwrite := func() int64 {
			s.noError(s.put("a.txt", "new"))
			return s.revision(s.holder(), "a.txt").Number
		}

		// The file is edited directly on the server during the first upload, so revision numbers restart at 1.
		edits <- filepath.Join(root, s.path, "a.txt")
		s.equal("first revision after the edit", overwrite(), int64(1))
		s.equal("second revision after the edit", overwrite(), int64(2))

		// Revision numbers also restart after a restore.
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, false))
		s.restart(func(c *gate.Config) {
			empty := gate.Config{}
			s.CreateMissingStores(&empty)
			c.Rows = empty.Rows
			must(gate.Restore(t.Context(), &backup, c.Rows, c.Blobs, gate.RestoreOptions{}))
		})

		s.equal("first revision after the restore", overwrite(), int64(1))
		s.equal("second revision after the restore", overwrite(), int64(2))
	})
}

// checkUpstreamOutage expects that the gate reports the upstream's 404s as an outage, and not as missing files.
func checkUpstreamOutage(s *scene) {
	holder := s.holder()
	s.wantReason(vault.UpstreamFailed, errOf(holder.List(s.Context(), s.path, "")))
	s.wantReason(vault.UpstreamFailed, s.read(holder))
	s.wantReason(vault.UpstreamFailed, s.put("a.txt", "x"))
	s.wantReason(vault.UpstreamFailed, holder.Delete(s.Context(), s.path, "a.txt"))
	s.wantReason(vault.UpstreamFailed, holder.DeletePlace(s.Context(), "purchases", s.path))
	s.equal("a write's outcome is unknown", cause.Of(s.put("a.txt", "x")) == cause.OutcomeUnknown, true)
	s.equal("a read's outcome is unknown", cause.Of(s.read(holder)) == cause.OutcomeUnknown, false)

	s.AdvanceClock(10 * time.Second)
	if warnings := warningsOf(s.vault.Gate.ReadinessChecks(s.Context())); !strings.Contains(fmt.Sprint(warnings), "upstream") {
		s.Errorf("the warnings are %q, want one of the upstream", warnings)
	}
}

// newInterceptedScene returns a scene with a WebDAV upstream. The "through" callback intercepts every upstream request.
func newInterceptedScene(t *testing.T, through func(w http.ResponseWriter, r *http.Request, dav http.Handler)) *scene {
	dav := webDAV(t.TempDir())
	return newUpstreamScene(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { through(w, r, dav) }))
}

func TestProxy404IsTreatedAsUpstreamOutage(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var down atomic.Bool
		s := newInterceptedScene(t, func(w http.ResponseWriter, r *http.Request, dav http.Handler) {
			if down.Load() {
				dav = http.NotFoundHandler()
			}
			dav.ServeHTTP(w, r)
		})

		s.equal("warnings before the outage", len(warningsOf(s.vault.Gate.ReadinessChecks(s.Context()))), 0)
		down.Store(true)
		checkUpstreamOutage(s)
		down.Store(false)
		s.AdvanceClock(10 * time.Second)
		s.equal("warnings after the outage", len(warningsOf(s.vault.Gate.ReadinessChecks(s.Context()))), 0)
	})
}

func TestUploadFailsIfUpstreamTruncatesIt(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, moves := range []bool{true, false} {
			// The server stores only five bytes. The gate can protect an existing file only if the server supports MOVE.
			s := newInterceptedScene(t, func(w http.ResponseWriter, r *http.Request, dav http.Handler) {
				if r.Method == "MOVE" && !moves {
					w.WriteHeader(http.StatusMethodNotAllowed)
					return
				}
				if r.Method == "PUT" {
					content, _ := io.ReadAll(r.Body)
					r.Body = io.NopCloser(bytes.NewReader(content[:min(len(content), 5)]))
				}
				dav.ServeHTTP(w, r)
			})

			shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Append} }))
			s.wantReason(vault.UpstreamFailed, errOf(shop.Append(s.Context(), s.path, textUpload("an invoice"))))
			s.wantReason(vault.UpstreamFailed, s.put("new.txt", "a longer text"))
			if moves {
				s.wantReason(vault.UpstreamFailed, s.put("a.txt", "a longer text"))
			}
			s.equal("receipts", s.events(s.holder()), "granted")
			s.equal("files", fmt.Sprint(s.files("")), "map[a.txt:hello]")
		}
	})
}

func TestUndeleteIsNotAdvertisedWithUpstream(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		own := newScene(t, nil).vault.Client()
		proxy := newUpstreamScene(t, webDAV(t.TempDir())).vault.Client()
		if !own.Has(vault.FeatureDeleted) {
			t.Errorf("the gate with its own files lacks the feature %q", vault.FeatureDeleted)
		}
		if proxy.Has(vault.FeatureDeleted) {
			t.Errorf("the gate with an upstream has the feature %q, but no trash", vault.FeatureDeleted)
		}

		// A gate must advertise at least one feature, or clients mistake it for an earlier release.
		if !proxy.Has(vault.FeatureMoves) {
			t.Errorf("the gate with an upstream lacks the feature %q", vault.FeatureMoves)
		}
	})
}
