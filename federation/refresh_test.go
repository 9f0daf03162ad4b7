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

// These tests cover faulty sources and disks, and individual steps of the TUF client workflow. Numbers such as 5.1 are sections
// of the TUF specification.

// Static file hosts often respond to a request for a missing file with something other than 404. Errors must never contain the
// URL's password.
func TestRefreshHandlesQuirksOfStaticHosts(t *testing.T) {
	t.Parallel()
	page := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "\n<!doctype html>") }
	forbidden := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }

	cases := map[string]struct {
		missing http.HandlerFunc // handles requests for missing files
		empty   bool             // the host serves no file at all
		want    string           // a part of the error, or empty for success
	}{
		"a bucket":          {missing: forbidden, empty: false},
		"a private bucket":  {missing: forbidden, empty: true, want: "timestamp.json is unavailable: status 403"},
		"a web application": {missing: page, empty: false},
		"a captive portal":  {missing: page, empty: true, want: "a page of its own"},
		"a host that moved": {
			missing: http.RedirectHandler("/new?token=s3cr3t", http.StatusFound).ServeHTTP,
			empty:   true,
			want:    `redirect to "/new"`,
		},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)

			// Publish targets version 2 for the follower to fetch. The content of the change does not matter.
			fx.setStatus(federation.Leaving)

			host := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
				text, err := federation.Read(r.Context(), fx.dir, r.URL.Path[1:])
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
			err := fx.follower.RefreshFrom(t.Context(), source)
			if c.want == "" {
				fx.must(err)
				if fx.follower.Zone().Version.Targets.Version != 2 {
					t.Errorf("got roles %+v, want targets version 2", fx.follower.Zone().Roles)
				}
				return
			}

			fx.wantError(err, registry.Unavailable, c.want)
			if strings.Contains(err.Error(), "s3cr3t") {
				t.Errorf("the error shows the password: %v", err)
			}
		})
	}
}

// hookedSource is a source that calls a function before it opens a file.
type hookedSource struct {
	federation.Source
	before func(name string)
}

func (s hookedSource) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	s.before(name)
	return s.Source.Open(ctx, name)
}

func TestSlowRefreshDoesNotBlockOrUndoConcurrentRefresh(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	old := federation.Dir(t.TempDir())
	fx.must(os.CopyFS(string(old), os.DirFS(string(fx.dir))))
	fx.setStatus(federation.Suspended)

	// While one follower reads the old zone, a second one stores the new zone in the same directory.
	slow := fx.follower
	err := slow.RefreshFrom(t.Context(), hookedSource{old, func(string) {
		done := make(chan error, 1)
		go func() { done <- fx.refresh() }() // another process with the same directory
		select {
		case err := <-done:
			fx.must(err)
		case <-time.After(time.Minute):
			t.Fatal("a refresh waits for another one's source")
		}
	}})

	fx.wantError(err, registry.Unverifiable, "rolled back")
	for _, f := range []*federation.Follower{slow, fx.newFollower(string(slow.Dir()))} {
		fx.must(f.Load())
		if f.Zone().Version.Targets.Version != 2 {
			t.Errorf("got roles %+v, want targets version 2", f.Zone().Roles)
		}
	}
}

func TestRefreshUpdatesInMemoryZoneIfDiskWriteFails(t *testing.T) {
	t.Parallel()
	for _, name := range []string{".lock", ".new"} { // simulate a read-only disk and a full disk
		fx := newFixture(t)

		// A directory in the place of the file makes the write fail.
		obstacle := filepath.Join(string(fx.follower.Dir()), name)
		fx.must(errors.Join(os.RemoveAll(obstacle), os.MkdirAll(filepath.Join(obstacle, "x"), 0o700)))
		p := fx.propose()
		p.Board = board.FromZone(fx.published())
		fx.must(fx.publish(p, "anna", "ben"))

		f := fx.newFollower(string(fx.follower.Dir()))
		fx.wantError(f.Refresh(t.Context()), federation.ErrNotStored, name)
		switch {
		case f.Zone().Version.Root.Version != 2:
			t.Errorf("with %s blocked: Zone().Version.Root.Version = %v, want 2", name, f.Zone().Version.Root.Version)
		case !f.CopyFails():
			t.Errorf("with %s blocked: CopyFails() = false, want true", name)
		case fx.node.Requests.Load() != 0:
			t.Errorf("with %s blocked: node.Requests.Load() = %v, want 0", name, fx.node.Requests.Load())
		}

		fx.must(errors.Join(os.RemoveAll(obstacle), f.Refresh(t.Context())))
		switch z := rogue.Must(federation.Verify(t.Context(), fx.root, f.Dir(), fx.now)); {
		case z.Version.Root.Version != 2:
			t.Errorf("after %s is unblocked: Version.Root.Version = %v, want 2", name, z.Version.Root.Version)
		case f.CopyFails():
			t.Errorf("after %s is unblocked: CopyFails() = true, want false", name)
		}
	}
}

// TUF 5.1: the timestamp expires while the refresh is running. The refresh must still succeed.
func TestRefreshChecksExpiryAtItsStartTime(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.setStatus(federation.Leaving)
	fx.must(fx.follower.RefreshFrom(t.Context(), hookedSource{fx.dir, func(string) { fx.now = fx.now.Add(25 * time.Hour) }}))
}

// TUF 5.3.10: the root expires after a year. The follower must then ask for the next root and, finding none, fetch no other file.
func TestRefreshFailsEarlyIfRootHasExpired(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.now = fx.now.AddDate(0, 0, 366)
	fx.wantError(fx.follower.RefreshFrom(t.Context(), hookedSource{fx.dir, func(name string) {
		if name != "2.root.json" {
			t.Errorf("fetched %s, want only 2.root.json", name)
		}
	}}), registry.Unverifiable, "root expired")
}

// TUF 5.3.11: a thief raises the timestamp's version. After a rotation of the online key, the follower must accept lower versions
// again. That holds even if the board has since returned to the first key.
func TestOnlineKeyRotationRecoversFromFastForwardAttack(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	restore := fx.backup()
	first := fx.keys["online"]
	fx.forgeTimestamp(func(t *metadata.TimestampType) { t.Version += 3000 })
	fx.must(fx.refresh())
	restore()

	for _, key := range []string{"new", "first"} { // the follower's next refresh fetches both new roots
		fx.keys["new"] = testkit.Key()
		fx.keys["first"] = first
		p := fx.propose()
		p.Board = board.FromZone(fx.published())
		fx.keys["online"] = fx.keys[key]
		p.Board.Online = fx.publicKey(key)
		fx.must(fx.publish(p, "anna", "ben"))
	}
	fx.must(fx.refresh())
}

// TUF 5.4.3.1
func TestChangedTimestampWithSameVersionIsDiscarded(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	want := fx.follower.Zone().Roles
	fx.forgeTimestamp(func(t *metadata.TimestampType) { t.Expires = t.Expires.Add(time.Minute) })
	fx.must(fx.refresh())
	if fx.follower.Zone().Roles != want {
		t.Errorf("got roles %+v, want the unchanged %+v", fx.follower.Zone().Roles, want)
	}
}

// TUF 5.7
func TestTargetLongerThanSignedLengthIsRefused(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	name := filepath.Base(rogue.Must(filepath.Glob(filepath.Join(string(fx.dir), "*."+federation.Target)))[0])
	fx.write(name, append(fx.read(name), ' '))
	fx.wantError(fx.newFollower(t.TempDir()).Refresh(t.Context()), registry.Unverifiable, "too long")
}

// TUF 5.3.3: reaching the limit on new roots stops the fetch without an error.
func TestLongChainOfRootsIsFetchedInBatches(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for version := int64(2); version <= 4; version++ {
		forge(fx, "1.root.json", federation.RoleFile("root", version),
			func(r *metadata.RootType) { r.Version = version }, "anna", "ben")
	}

	// Each call advances by at most two versions: from 1 to 3, and then to 4.
	newest := federation.File{Text: fx.root}
	for _, want := range []string{"3.root.json", "4.root.json"} {
		chain, err := federation.RootsUpTo(t.Context(), newest.Text, fx.dir, 2)
		fx.must(err)
		if newest = chain[len(chain)-1]; newest.Name != want {
			t.Errorf("the walk ends at %s, want %s", newest.Name, want)
		}
	}
}
