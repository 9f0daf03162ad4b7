package federation_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// These tests cover faulty sources and disks, and single steps of the client workflow in the TUF specification, whose
// section numbers they cite.

// Hosts of static files often answer a missing file with something other than 404. No error may show the password.
func TestRefreshFromStaticFileHosts(t *testing.T) {
	t.Parallel()
	page := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "\n<!doctype html>") }
	forbidden := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }
	for name, c := range map[string]struct {
		missing http.HandlerFunc // answers for a file that does not exist
		empty   bool             // the host serves no file at all
		want    string           // a part of the error, or empty for success
	}{
		"a bucket":          {forbidden, false, ""},
		"a private bucket":  {forbidden, true, "timestamp.json is unavailable: status 403"},
		"a web application": {page, false, ""},
		"a captive portal":  {page, true, "a page of its own"},
		"a host that moved": {http.RedirectHandler("/new?token=s3cr3t", http.StatusFound).ServeHTTP, true, `redirect to "/new"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.setStatus(federation.Leaving)
			host := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
				text, err := federation.Read(r.Context(), w.dir, r.URL.Path[1:])
				if _, password, _ := r.BasicAuth(); password != "s3cr3t" {
					out.WriteHeader(http.StatusUnauthorized)
				} else if err != nil || c.empty {
					c.missing(out, r)
				} else {
					_, _ = out.Write(text)
				}
			}))
			defer host.Close()
			source := federation.SourceAt(strings.Replace(host.URL, "//", "//anna:s3cr3t@", 1), host.Client().Transport)
			err := w.follower.RefreshFrom(t.Context(), source)
			if c.want == "" {
				w.must(err)
				if w.follower.Zone().Version.Targets.Version != 2 {
					t.Errorf("got roles %+v, want targets version 2", w.follower.Zone().Roles)
				}
				return
			}
			w.refuses(err, registry.Unavailable, c.want)
			if strings.Contains(err.Error(), "s3cr3t") {
				t.Errorf("the error shows the password: %v", err)
			}
		})
	}
}

// watched is a source that calls a function before it opens a file.
type watched struct {
	federation.Source
	before func(name string)
}

func (s watched) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	s.before(name)
	return s.Source.Open(ctx, name)
}

func TestSlowRefreshNeitherBlocksNorRollsBackAnother(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	old := federation.Dir(t.TempDir())
	w.must(os.CopyFS(string(old), os.DirFS(string(w.dir))))
	w.setStatus(federation.Suspended)

	// While one follower reads the old zone, a second one stores the new zone in the same directory.
	slow := w.follower
	err := slow.RefreshFrom(t.Context(), watched{old, func(string) {
		done := make(chan error, 1)
		go func() { done <- w.refresh() }() // another process with the same directory
		select {
		case err := <-done:
			w.must(err)
		case <-time.After(time.Minute):
			t.Fatal("a refresh waits for another one's source")
		}
	}})
	w.refuses(err, registry.Unverifiable, "rolled back")
	for _, f := range []*federation.Follower{slow, w.follow(string(slow.Dir()))} {
		w.must(f.Load())
		if f.Zone().Version.Targets.Version != 2 {
			t.Errorf("got roles %+v, want targets version 2", f.Zone().Roles)
		}
	}
}

func TestRefreshContinuesInMemoryWhenCopyIsUnwritable(t *testing.T) {
	t.Parallel()
	for _, name := range []string{".lock", ".new"} { // as on a read-only disk, and on a full one
		w := newWorld(t)

		// A directory in the place of the file makes the write fail.
		obstacle := filepath.Join(string(w.follower.Dir()), name)
		w.must(errors.Join(os.RemoveAll(obstacle), os.MkdirAll(filepath.Join(obstacle, "x"), 0o700)))
		p := w.propose()
		p.Board = board.Of(w.published())
		w.must(w.publish(p, "anna", "ben"))

		f := w.follow(string(w.follower.Dir()))
		w.refuses(f.Refresh(t.Context()), federation.ErrNotStored, name)
		switch {
		case f.Zone().Version.Root.Version != 2:
			t.Errorf("with %s blocked: Zone().Version.Root.Version = %v, want 2", name, f.Zone().Version.Root.Version)
		case !f.CopyFails():
			t.Errorf("with %s blocked: CopyFails() = false, want true", name)
		case w.node.Requests.Load() != 0:
			t.Errorf("with %s blocked: node.Requests.Load() = %v, want 0", name, w.node.Requests.Load())
		}
		w.must(errors.Join(os.RemoveAll(obstacle), f.Refresh(t.Context())))
		switch z := rogue.Must(federation.Verify(t.Context(), w.root, f.Dir(), w.now)); {
		case z.Version.Root.Version != 2:
			t.Errorf("after %s is unblocked: Version.Root.Version = %v, want 2", name, z.Version.Root.Version)
		case f.CopyFails():
			t.Errorf("after %s is unblocked: CopyFails() = true, want false", name)
		}
	}
}

// TUF 5.1
func TestRefreshChecksExpiryAtItsStartTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.setStatus(federation.Leaving)
	w.must(w.follower.RefreshFrom(t.Context(), watched{w.dir, func(string) { w.now = w.now.Add(25 * time.Hour) }}))
}

// TUF 5.3.10
func TestNothingIsFetchedUnderAnExpiredRoot(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.now = w.now.AddDate(0, 0, 366)
	w.refuses(w.follower.RefreshFrom(t.Context(), watched{w.dir, func(name string) {
		if name != "2.root.json" {
			t.Errorf("fetched %s, want only 2.root.json", name)
		}
	}}), registry.Unverifiable, "root expired")
}

// TUF 5.3.11
func TestOnlineKeyRotationRecoversFromFastForwardAttack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	restore, first := w.backup(), w.keys["online"]
	w.forgeTimestamp(func(t *metadata.TimestampType) { t.Version += 3000 })
	w.must(w.refresh())
	restore()
	for _, key := range []string{"new", "first"} { // the follower sees both roots at once
		w.keys["new"], w.keys["first"] = testkit.Key(), first
		p := w.propose()
		p.Board = board.Of(w.published())
		w.keys["online"], p.Board.Online = w.keys[key], w.public(key)
		w.must(w.publish(p, "anna", "ben"))
	}
	w.must(w.refresh())
}

// TUF 5.4.3.1
func TestAnotherTimestampOfTheSameVersionIsDiscarded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	want := w.follower.Zone().Roles
	w.forgeTimestamp(func(t *metadata.TimestampType) { t.Expires = t.Expires.Add(time.Minute) })
	w.must(w.refresh())
	if w.follower.Zone().Roles != want {
		t.Errorf("got roles %+v, want the unchanged %+v", w.follower.Zone().Roles, want)
	}
}

// TUF 5.7
func TestTargetLongerThanSignedLengthIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	name := filepath.Base(rogue.Must(filepath.Glob(filepath.Join(string(w.dir), "*."+federation.Target)))[0])
	w.write(name, append(w.read(name), ' '))
	w.refuses(w.follow(t.TempDir()).Refresh(t.Context()), registry.Unverifiable, "too long")
}

// TUF 5.3.3: the limit ends the walk, and is no failure.
func TestRootChainResumesAfterLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for version := int64(2); version <= 4; version++ {
		forge(w, "1.root.json", federation.RoleFile("root", version), func(r *metadata.RootType) { r.Version = version }, "anna", "ben")
	}
	newest := federation.File{Text: w.root}
	for _, want := range []string{"3.root.json", "4.root.json"} {
		chain, err := federation.RootsUpTo(t.Context(), newest.Text, w.dir, 2)
		w.must(err)
		if newest = chain[len(chain)-1]; newest.Name != want {
			t.Errorf("the walk ends at %s, want %s", newest.Name, want)
		}
	}
}
