package federation_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/plumbing/zonewatch"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

func TestFollowerRefusesBadZoneAndKeepsLastGoodOne(t *testing.T) {
	t.Parallel()

	// These helpers build attacks: each changes the files that the follower fetches next.
	targets := func(version int64, signers ...string) func(*world) {
		return func(w *world) {
			forge(w, "1.targets.json", federation.RoleFile("targets", version),
				func(t *metadata.TargetsType) { t.Version = version }, signers...)
			w.forgeSnapshot(version)
		}
	}
	timestamp := func(change func(*metadata.TimestampType)) func(*world) {
		return func(w *world) { w.forgeTimestamp(change) }
	}
	suspend := func(w *world) { w.setStatus(federation.Suspended); w.must(w.refresh()) }
	for name, c := range map[string]struct {
		attack func(*world)
		want   string
	}{
		"targets with one signature too few":      {targets(2, "anna", "online"), "got 1, want 2"},
		"one signature twice":                     {targets(2, "anna", "anna"), "multiple signatures"},
		"an implausible version of targets":       {targets(1<<50, "anna", "ben"), "implausible version"},
		"an implausible version of the timestamp": {timestamp(func(t *metadata.TimestampType) { t.Version = 1 << 50 }), "implausible version"},
		"a timestamp for a year":                  {timestamp(func(t *metadata.TimestampType) { t.Expires = t.Expires.AddDate(1, 0, 0) }), "at most 24 hours"},
		"a timestamp without a snapshot":          {timestamp(func(t *metadata.TimestampType) { clear(t.Meta) }), "lacks a required field"},
		"a rolled-back timestamp":                 {timestamp(func(t *metadata.TimestampType) { t.Version-- }), "timestamp was rolled back"},
		"a frozen timestamp":                      {func(w *world) { w.now = w.now.Add(25 * time.Hour) }, "timestamp expired at"},
		"an expired root":                         {func(w *world) { w.now = w.now.AddDate(0, 0, 366) }, "root expired at"},
		"an oversized file":                       {func(w *world) { w.write(federation.TimestampFile, make([]byte, 1<<20)) }, "too long"},
		"old targets under a new timestamp":       {func(w *world) { suspend(w); w.forgeSnapshot(1) }, "rolled back to root version 1 and targets version 1"},
		"a root with one signature too few": {func(w *world) {
			forge(w, "1.root.json", "2.root.json", func(r *metadata.RootType) { r.Version, r.Roles["root"].Threshold = 2, 1 }, "anna")
		}, "got 1, want 2"},
		"a root without consistent snapshots": {func(w *world) { // TUF 5.3.12
			forge(w, "1.root.json", "2.root.json", func(r *metadata.RootType) { r.Version, r.ConsistentSnapshot = 2, false }, "anna", "ben")
		}, "turns consistent snapshots off"},
		"a snapshot without targets": {func(w *world) { // TUF 5.5.5
			name := federation.RoleFile("snapshot", w.follower.Zone().Timestamp().Version+1)
			w.forgeSnapshot(1)
			forge(w, name, name, func(s *metadata.SnapshotType) { clear(s.Meta) }, "online")
		}, "does not list targets.json"},
		"targets without the countries": {func(w *world) { // TUF 5.7.2
			forge(w, "1.targets.json", "2.targets.json", func(t *metadata.TargetsType) { t.Version = 2; clear(t.Targets) }, "anna", "ben")
			w.forgeSnapshot(2)
		}, "does not list countries.json"},
		"a timestamp for a minute":        {timestamp(func(t *metadata.TimestampType) { t.Expires = time.Unix(t.Version+60, 0).UTC() }), "valid for 24 hours"},
		"the same targets in other bytes": {targets(1, "ben", "cleo"), "1.targets.json has changed"},
		"a root that is left out": {func(w *world) {
			p := w.propose()
			p.Board = board.Of(w.published())
			w.must(w.publish(p, "anna", "ben"))
			w.must(os.Remove(filepath.Join(string(w.dir), "2.root.json")))
		}, "a root file is missing"},
		"two zones of one version": {func(w *world) {
			restore := w.backup()
			suspend(w)
			restore()
			w.setStatus(federation.Leaving)
		}, "is split"},
		"a suspension that is deleted": {func(w *world) { suspend(w); targets(3, "anna", "ben")(w) }, "history was rewritten"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)

			c.attack(w)
			before := w.follower.Zone()
			w.refuses(w.refresh(), registry.Unverifiable, c.want)
			if z := w.follower.Zone(); z.Version != before.Version || z.Roles != before.Roles {
				t.Errorf("the follower has %+v, want %+v", z.Roles, before.Roles)
			}
		})
	}
}

func TestBoardRotatesLostMemberAndOnlineKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)

	// A thief of the online key fast-forwards the timestamp, and the follower accepts that.
	w.forgeTimestamp(func(t *metadata.TimestampType) { t.Version += 3000 })
	w.must(w.refresh())
	restoreThiefsFiles := w.backup()
	stolen := w.keys["online"]
	w.forgeTimestamp(func(t *metadata.TimestampType) { t.Version -= 3000 })

	// The board replaces ben's key and the online key. Both the old and the new board must reach their threshold.
	p := w.propose()
	p.Board = board.Of(w.published())
	delete(w.keys, "online")
	p.Board.Members["ben"], p.Board.Online = w.public("new"), w.public("online")
	w.refuses(w.publish(p, "anna", "new"), registry.Forbidden, "1 more of the board must sign: ben, cleo")
	w.refuses(w.publish(p, "anna", "ben"), registry.Forbidden, "1 more of the new board")
	w.must(w.publish(p, "anna", "cleo"))

	// The old keys can no longer sign.
	w.refuses(w.propose().Sign(w.published(), w.keys["ben"], w.now), registry.Forbidden, "no member")
	w.refuses(board.Keep(t.Context(), w.dir, w.keeper, stolen, w.now), registry.Forbidden, "online key")

	// A follower with the old copy can be pinned to the new root.
	restoreRotatedFiles, first := w.backup(), w.root
	repinned := t.TempDir()
	w.root = w.read("2.root.json")
	w.must(os.CopyFS(repinned, os.DirFS(string(w.follower.Dir()))))
	w.must(w.follow(repinned).Refresh(t.Context()))
	w.root = first

	// The follower gets no further than the new root. Still, the stolen key is of no use from then on.
	w.must(os.Remove(filepath.Join(string(w.dir), "2.targets.json")))
	w.refuses(w.refresh(), registry.Unavailable, "2.targets.json")
	restoreThiefsFiles()
	w.refuses(w.refresh(), registry.Unverifiable, "got 0, want 1")
	restoreRotatedFiles()
	w.must(w.refresh())
	if z := rogue.Must(federation.Verify(t.Context(), w.root, w.follower.Dir(), w.now)); z.Version.Root.Version != 2 {
		t.Errorf("the follower's copy has the roles %+v, want root version 2", z.Roles)
	}
}

// Without the keeper, which re-signs timestamp and snapshot, a zone warns after 12 hours, is stale after 24 hours and
// is unusable after 7 days.
func TestZoneExpiresUnlessKeeperRenewsIt(t *testing.T) {
	t.Parallel()
	for _, keeperRuns := range []bool{true, false} {
		w := newWorld(t)
		began := w.now
		for _, hours := range []int{11, 13, 23, 25, 4 * 24, 7*24 - 1, 7*24 + 1} { // on both sides of each limit
			w.now = began.Add(time.Duration(hours) * time.Hour)
			if keeperRuns {
				w.must(w.keep())
			}
			refusal := w.refresh()
			r, err := w.follower.Registry(t.Context(), rogue.Country)

			check := func(what string, got bool, afterHours int) {
				if want := !keeperRuns && hours > afterHours; got != want {
					t.Fatalf("keeper runs %t, after %d hours: %s = %t, want %t (refresh: %v, lookup: %v)",
						keeperRuns, hours, what, got, want, refusal, err)
				}
			}
			check("warns", len(w.follower.Zone().Warnings(w.now)) > 0, 12)
			check("stale", err != nil || r.Zone.Stale, 24)
			check("refresh fails", refusal != nil, 24)
			check("unusable", errors.Is(err, resolver.Stale), 7*24)
		}
	}
}

func TestBoardRenewsExpiredZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.now = w.now.AddDate(1, 1, 0)
	w.refuses(w.keep(), registry.Unverifiable, "propose --renew")

	p := w.propose()
	w.refuses(w.publish(p), registry.Invalid, "--renew")
	p.Board = board.Of(w.published())
	w.must(w.publish(p, "ben", "cleo"))
	w.must(w.keep())
	w.must(w.refresh())
}

func TestKeeperSurvivesRollbackUnlessDecisionIsLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	restore := w.backup()

	// If a restore loses only timestamps and snapshots, the keeper's versions still rise.
	for range 3 {
		w.now = w.now.Add(time.Hour)
		w.must(w.keep())
		w.must(w.keep())
		w.must(w.refresh())
		restore()
	}

	// If it loses a decision of the board, the keeper refuses to sign, also after a restart.
	w.now = w.now.Add(time.Hour)
	w.setStatus(federation.Suspended)
	w.must(w.keep())
	restore()
	w.keeper = w.follow(string(w.keeper.Dir()))
	w.refuses(w.keep(), registry.Unverifiable, "rolled back")
}

func TestKeeperRecoversFromWrongClock(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, days := range []int{30, -30} {
		w.now = w.now.AddDate(0, 0, days).Add(time.Minute)
		w.must(w.keep())
	}
	w.must(w.refresh())
}

func TestInterruptedPublishCanBeRepeated(t *testing.T) {
	t.Parallel()
	for _, unwritten := range [][]string{{}, {"2.root.json"}, {"2.root.json", "2.targets.json"}} {
		w := newWorld(t)
		old, p := w.read(federation.TimestampFile), w.propose()
		p.Board = board.Of(w.published())
		w.must(w.publish(p, "anna", "ben"))

		// Simulate a crash before the timestamp, and the files in unwritten, were written.
		w.write(federation.TimestampFile, old)
		for _, name := range unwritten {
			w.must(os.Remove(filepath.Join(string(w.dir), name)))
		}
		_ = w.keep() // both may fail until the publication is complete
		_ = w.refresh()
		if w.follower.Zone().Version.Root.Version != 1 {
			t.Errorf("without %v: the follower has the roles %+v, want root version 1", unwritten, w.follower.Zone().Roles)
		}
		if other := w.propose(); len(unwritten) < 2 {
			other.Countries.Quorum.Witnesses++
			w.refuses(w.publish(other, "anna", "ben"), registry.Conflict, "a different 2.targets.json")
		}

		// Publishing the same proposal again completes it, once.
		w.must(w.publish(p, "anna", "cleo"))
		w.must(w.keep())
		w.must(w.refresh())
		w.refuses(w.publish(p), registry.Conflict, "next version is 3")
	}
}

func TestFollowerFallsBackToRegistryMirror(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.setStatus(federation.Leaving)

	// The root host disappears. The registry's node first redirects, and then serves a copy of the zone.
	mirror := filepath.Join(t.TempDir(), "zone")
	w.must(os.Rename(string(w.dir), mirror))
	w.node.Show(http.RedirectHandler("/elsewhere", http.StatusFound))
	w.refuses(w.follower.Refresh(t.Context()), registry.Unavailable, string(w.dir))
	if n := w.node.Requests.Load(); n != 1 {
		t.Errorf("%d requests, want no redirect to be followed", n)
	}

	w.node.Show(http.FileServer(http.Dir(filepath.Dir(mirror))))
	w.must(w.follower.Refresh(t.Context()))
	if w.follower.Zone().Version.Targets.Version != 2 {
		t.Errorf("after a refresh from the mirror: roles %+v, want targets version 2", w.follower.Zone().Roles)
	}

	warning := zonewatch.RefreshWarnings(w.follower)
	if len(warning) != 1 || !strings.HasSuffix(warning[0], "'zone' gives no usable root zone: no such file or directory") {
		t.Errorf("with the root host down: warnings %q (source errors %v), want one about the missing directory", warning, w.follower.SourceErrors())
	}

	w.must(os.Rename(mirror, string(w.dir)))
	w.must(w.follower.Refresh(t.Context()))
	if warning := zonewatch.RefreshWarnings(w.follower); warning != nil {
		t.Errorf("after the root host is back: warnings %q, want none", warning)
	}
}

// altered is a source in which one file is replaced.
type altered struct {
	federation.Source
	file federation.File
}

func (a altered) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name == a.file.Name {
		return io.NopCloser(bytes.NewReader(a.file.Text)), nil
	}
	return a.Source.Open(ctx, name)
}

// Whatever bytes are spliced into one file of a zone, Verify fails or returns the original zone.
func FuzzAnAlteredFileChangesNothing(f *testing.F) {
	w := newWorld(f)
	p := w.propose()
	p.Board = board.Of(w.published())
	w.must(w.publish(p, "anna", "ben"))
	want := w.published()
	var all []federation.File
	for i, entry := range rogue.Must(os.ReadDir(string(w.dir)))[1:] { // without the lock
		all = append(all, federation.File{Name: entry.Name(), Text: w.read(entry.Name())})
		f.Add(uint8(i), uint16(300), uint8(1), []byte("0"))
	}
	f.Fuzz(func(t *testing.T, which uint8, at uint16, cut uint8, put []byte) {
		file := all[int(which)%len(all)]
		i := int(at) % len(file.Text)
		file.Text = slices.Concat(file.Text[:i], put, file.Text[min(i+int(cut), len(file.Text)):])
		_, _ = federation.ParseCountries(file.Text)
		z, err := federation.Verify(t.Context(), w.root, altered{w.dir, file}, w.now)
		if err == nil && (z.Version != want.Version || !reflect.DeepEqual(z.Countries, want.Countries)) {
			t.Errorf("Verify returned a different zone for the altered file %s", file.Text)
		}
	})
}
