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
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// The fixture's follower starts with version 1 of the TUF root and targets, which need signatures from two of anna, ben and cleo.
// The key "online" signs the timestamp and the snapshot. In the expected errors, "got 1, want 2" counts valid signatures.
func TestFollowerRefusesBadZoneAndKeepsLastGoodOne(t *testing.T) {
	t.Parallel()

	// These helpers build attacks: each changes the files that the follower fetches next.
	targets := func(version int64, signers ...string) func(*fixture) {
		return func(fx *fixture) {
			forge(fx, "1.targets.json", federation.RoleFile("targets", version),
				func(t *metadata.TargetsType) { t.Version = version }, signers...)
			fx.forgeSnapshot(version)
		}
	}

	timestamp := func(change func(*metadata.TimestampType)) func(*fixture) {
		return func(fx *fixture) { fx.forgeTimestamp(change) }
	}

	suspend := func(fx *fixture) {
		fx.setStatus(federation.Suspended)
		fx.must(fx.refresh())
	}

	cases := map[string]struct {
		attack func(*fixture)
		want   string
	}{
		"targets with one signature too few": {targets(2, "anna", "online"), "got 1, want 2"},
		"one signature twice":                {targets(2, "anna", "anna"), "multiple signatures"},
		"an implausible version of targets":  {targets(1<<50, "anna", "ben"), "implausible version"},
		"an implausible version of the timestamp": {
			timestamp(func(t *metadata.TimestampType) { t.Version = 1 << 50 }),
			"implausible version",
		},
		"a timestamp for a year": {
			timestamp(func(t *metadata.TimestampType) { t.Expires = t.Expires.AddDate(1, 0, 0) }),
			"at most 24 hours",
		},
		"a timestamp without a snapshot": {
			timestamp(func(t *metadata.TimestampType) { clear(t.Meta) }),
			`missing required "snapshot.json"`,
		},
		"a rolled-back timestamp": {
			timestamp(func(t *metadata.TimestampType) { t.Version-- }),
			"its timestamp has version",
		},
		"a frozen timestamp": {
			func(fx *fixture) { fx.now = fx.now.Add(25 * time.Hour) },
			"timestamp expired at",
		},
		"an expired root": {func(fx *fixture) { fx.now = fx.now.AddDate(0, 0, 366) }, "root expired at"},
		"an oversized file": {
			func(fx *fixture) { fx.write(federation.TimestampFile, make([]byte, 1<<20)) },
			"too long",
		},
		"old targets under a new timestamp": {func(fx *fixture) {
			suspend(fx)
			fx.forgeSnapshot(1)
		}, "it has root version 1 and targets version 1: expected at least 1 and 2. This copy is behind"},
		"a root with one signature too few": {func(fx *fixture) {
			forge(fx, "1.root.json", "2.root.json", func(r *metadata.RootType) { r.Version, r.Roles["root"].Threshold = 2, 1 }, "anna")
		}, "got 1, want 2"},
		"a root without consistent snapshots": {func(fx *fixture) { // TUF 5.3.12
			forge(fx, "1.root.json", "2.root.json", func(r *metadata.RootType) {
				r.Version, r.ConsistentSnapshot = 2, false
			}, "anna", "ben")
		}, "turns consistent snapshots off"},
		"a snapshot without targets": {func(fx *fixture) { // TUF 5.5.5
			name := federation.RoleFile("snapshot", fx.follower.Zone().Timestamp().Version+1)
			fx.forgeSnapshot(1)
			forge(fx, name, name, func(s *metadata.SnapshotType) { clear(s.Meta) }, "online")
		}, "does not list targets.json"},
		"targets without the countries": {func(fx *fixture) { // TUF 5.7.2
			forge(fx, "1.targets.json", "2.targets.json", func(t *metadata.TargetsType) {
				t.Version = 2
				clear(t.Targets)
			}, "anna", "ben")
			fx.forgeSnapshot(2)
		}, "does not list countries.json"},
		"a timestamp for a minute": {
			timestamp(func(t *metadata.TimestampType) { t.Expires = time.Unix(t.Version+60, 0).UTC() }),
			"valid for 24 hours",
		},
		"the same targets in other bytes": {targets(1, "ben", "cleo"), "1.targets.json has changed"},
		"a root that is left out": {func(fx *fixture) {
			p := fx.propose()
			p.Board = board.FromZone(fx.published())
			fx.must(fx.publish(p, "anna", "ben"))
			fx.must(os.Remove(filepath.Join(string(fx.dir), "2.root.json")))
		}, "a root file is missing"},
		"two zones of one version": {func(fx *fixture) {
			restore := fx.backup()
			suspend(fx)
			restore()
			fx.setStatus(federation.Leaving)
		}, "is split"},
		"a suspension that is deleted": {func(fx *fixture) {
			suspend(fx)
			targets(3, "anna", "ben")(fx)
		}, "history was rewritten"},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)

			c.attack(fx)
			before := fx.follower.Zone()
			fx.wantError(fx.refresh(), registry.Unverifiable, c.want)
			if z := fx.follower.Zone(); z.Version != before.Version || z.Roles != before.Roles {
				t.Errorf("the follower has %+v, want %+v", z.Roles, before.Roles)
			}
		})
	}
}

func TestBoardCanReplaceStolenKeys(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)

	// An attacker with the online key raises the timestamp's version far ahead, and the follower accepts it.
	fx.forgeTimestamp(func(t *metadata.TimestampType) { t.Version += 3000 })
	fx.must(fx.refresh())
	restoreThiefsFiles := fx.backup()
	stolen := fx.keys["online"]
	fx.forgeTimestamp(func(t *metadata.TimestampType) { t.Version -= 3000 })

	// The board replaces ben's key and the online key. Both the old and the new board must reach their threshold.
	p := fx.propose()
	p.Board = board.FromZone(fx.published())
	delete(fx.keys, "online")
	p.Board.Members["ben"] = fx.publicKey("new")
	p.Board.Online = fx.publicKey("online")
	fx.wantError(fx.publish(p, "anna", "new"), registry.Forbidden, "1 more of the board must sign: ben, cleo")
	fx.wantError(fx.publish(p, "anna", "ben"), registry.Forbidden, "1 more of the new board")

	fx.must(fx.publish(p, "anna", "cleo"))

	// The old keys can no longer sign.
	fx.wantError(fx.propose().Sign(fx.published(), fx.keys["ben"], fx.now), registry.Forbidden, "no member")
	fx.wantError(board.RenewTimestamp(t.Context(), fx.dir, fx.keeper, stolen, fx.now), registry.Forbidden, "online key")

	// A follower can switch its pinned root to the new root, even though its local copy still holds the old zone.
	restoreRotatedFiles := fx.backup()
	first := fx.root
	repinned := t.TempDir()
	fx.root = fx.read("2.root.json")
	fx.must(os.CopyFS(repinned, os.DirFS(string(fx.follower.Dir()))))
	fx.must(fx.newFollower(repinned).Refresh(t.Context()))
	fx.root = first

	// The refresh fails just after the follower has fetched the new root. The follower must reject the stolen key from then on.
	fx.must(os.Remove(filepath.Join(string(fx.dir), "2.targets.json")))
	fx.wantError(fx.refresh(), registry.Unavailable, "2.targets.json")

	restoreThiefsFiles()
	fx.wantError(fx.refresh(), registry.Unverifiable, "got 0, want 1")
	restoreRotatedFiles()
	fx.must(fx.refresh())
	if z := rogue.Must(federation.Verify(t.Context(), fx.root, fx.follower.Dir(), fx.now)); z.Version.Root.Version != 2 {
		t.Errorf("the follower's copy has the roles %+v, want root version 2", z.Roles)
	}
}

// The keeper re-signs the timestamp and the snapshot. Without the keeper, a zone causes a warning after 12 hours, is stale after
// 24 hours, and is unusable after 7 days.
func TestZoneExpiresUnlessKeeperRenewsIt(t *testing.T) {
	t.Parallel()
	for _, keeperRuns := range []bool{true, false} {
		fx := newFixture(t)
		began := fx.now
		for _, hours := range []int{11, 13, 23, 25, 4 * 24, 7*24 - 1, 7*24 + 1} { // just before and just after each limit
			fx.now = began.Add(time.Duration(hours) * time.Hour)
			if keeperRuns {
				fx.must(fx.runKeeper())
			}

			refreshErr := fx.refresh()
			r, err := fx.follower.Registry(t.Context(), rogue.DefaultCountry)

			check := func(what string, got bool, afterHours int) {
				if want := !keeperRuns && hours > afterHours; got != want {
					t.Fatalf("keeper runs %t, after %d hours: %s = %t, want %t (refresh: %v, lookup: %v)",
						keeperRuns, hours, what, got, want, refreshErr, err)
				}
			}

			check("warns", len(fx.follower.Zone().Warnings(fx.now)) > 0, 12)
			check("stale", err != nil || r.Zone.Stale, 24)
			check("refresh fails", refreshErr != nil, 24)
			check("unusable", errors.Is(err, resolver.Stale), 7*24)
		}
	}
}

// The root expires after a year. The keeper cannot renew it; renewal needs a signed proposal that sets Board.
func TestBoardRenewsExpiredZone(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.now = fx.now.AddDate(1, 1, 0)
	fx.wantError(fx.runKeeper(), registry.Unverifiable, "propose --renew")

	p := fx.propose()
	fx.wantError(fx.publish(p), registry.Invalid, "--renew")
	p.Board = board.FromZone(fx.published())
	fx.must(fx.publish(p, "ben", "cleo"))
	fx.must(fx.runKeeper())
	fx.must(fx.refresh())
}

func TestKeeperRefusesToSignZoneRolledBackByRestore(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	restore := fx.backup()

	// If a restore loses only timestamps and snapshots, the keeper still signs new ones with higher versions.
	for range 3 {
		fx.now = fx.now.Add(time.Hour)
		fx.must(fx.runKeeper())
		fx.must(fx.runKeeper())
		fx.must(fx.refresh())
		restore()
	}

	// If a restore loses a zone version that the board has published, the keeper refuses to sign, even after a restart.
	fx.now = fx.now.Add(time.Hour)
	fx.setStatus(federation.Suspended)
	fx.must(fx.runKeeper())
	restore()
	fx.keeper = fx.newFollower(string(fx.keeper.Dir()))
	fx.wantError(fx.runKeeper(), registry.Unverifiable, "rolled back")
}

// The keeper signs once with a clock that is 30 days ahead. After the clock is corrected, followers accept its files.
func TestKeeperRecoversFromWrongClock(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for _, days := range []int{30, -30} {
		fx.now = fx.now.AddDate(0, 0, days).Add(time.Minute)
		fx.must(fx.runKeeper())
	}
	fx.must(fx.refresh())
}

func TestInterruptedPublishCanBeRepeated(t *testing.T) {
	t.Parallel()
	for _, unwritten := range [][]string{{}, {"2.root.json"}, {"2.root.json", "2.targets.json"}} {
		fx := newFixture(t)
		old := fx.read(federation.TimestampFile)
		p := fx.propose()
		p.Board = board.FromZone(fx.published())
		fx.must(fx.publish(p, "anna", "ben"))

		// Simulate a crash before some files reached the disk: the new timestamp, and the files in the "unwritten" list.
		fx.write(federation.TimestampFile, old)
		for _, name := range unwritten {
			fx.must(os.Remove(filepath.Join(string(fx.dir), name)))
		}

		_ = fx.runKeeper() // runKeeper and refresh may fail until the publication is complete
		_ = fx.refresh()
		if fx.follower.Zone().Version.Root.Version != 1 {
			t.Errorf("without %v: the follower has the roles %+v, want root version 1", unwritten, fx.follower.Zone().Roles)
		}
		if other := fx.propose(); len(unwritten) < 2 {
			other.Countries.Quorum.Witnesses++
			fx.wantError(fx.publish(other, "anna", "ben"), registry.Conflict, "a different 2.targets.json")
		}

		// Publishing the same proposal again completes the publication. A further attempt is a conflict.
		fx.must(fx.publish(p, "anna", "cleo"))
		fx.must(fx.runKeeper())
		fx.must(fx.refresh())
		fx.wantError(fx.publish(p), registry.Conflict, "next version is 3")
	}
}

func TestFollowerFallsBackToRegistryMirror(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.setStatus(federation.Leaving)

	// The zone's configured source disappears. The registry's node first redirects, and then serves a copy of the zone.
	mirror := filepath.Join(t.TempDir(), "zone")
	fx.must(os.Rename(string(fx.dir), mirror))
	fx.node.SetHandler(http.RedirectHandler("/elsewhere", http.StatusFound))

	fx.wantError(fx.follower.Refresh(t.Context()), registry.Unavailable, string(fx.dir))
	if n := fx.node.Requests.Load(); n != 1 {
		t.Errorf("%d requests, want no redirect to be followed", n)
	}

	fx.node.SetHandler(http.FileServer(http.Dir(filepath.Dir(mirror))))
	fx.must(fx.follower.Refresh(t.Context()))
	if fx.follower.Zone().Version.Targets.Version != 2 {
		t.Errorf("after a refresh from the mirror: roles %+v, want targets version 2", fx.follower.Zone().Roles)
	}

	warning := zonewatch.RefreshWarnings(fx.follower)
	if len(warning) != 1 || !strings.HasSuffix(warning[0], "'zone' gives no usable root zone: no such file or directory") {
		t.Errorf("with the root host down: warnings %q (source errors %v), want one about the missing directory",
			warning, fx.follower.SourceErrors())
	}

	fx.must(os.Rename(mirror, string(fx.dir)))
	fx.must(fx.follower.Refresh(t.Context()))
	if warning := zonewatch.RefreshWarnings(fx.follower); warning != nil {
		t.Errorf("after the root host is back: warnings %q, want none", warning)
	}
}

// alteredSource is a source in which one file is replaced.
type alteredSource struct {
	federation.Source
	file federation.File
}

func (a alteredSource) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name == a.file.Name {
		return io.NopCloser(bytes.NewReader(a.file.Text)), nil
	}
	return a.Source.Open(ctx, name)
}

// The fuzzer splices arbitrary bytes into one file of a zone. Verify must then fail, or return the original zone.
func FuzzVerifyAlteredFile(f *testing.F) {
	fx := newFixture(f)
	p := fx.propose()
	p.Board = board.FromZone(fx.published())
	fx.must(fx.publish(p, "anna", "ben"))
	want := fx.published()

	var all []federation.File
	for i, entry := range rogue.Must(os.ReadDir(string(fx.dir)))[1:] { // skip the lock file
		all = append(all, federation.File{Name: entry.Name(), Text: fx.read(entry.Name())})
		f.Add(uint8(i), uint16(300), uint8(1), []byte("0"))
	}

	f.Fuzz(func(t *testing.T, which uint8, at uint16, cut uint8, fragment []byte) {
		file := all[int(which)%len(all)]
		i := int(at) % len(file.Text)
		file.Text = slices.Concat(file.Text[:i], fragment, file.Text[min(i+int(cut), len(file.Text)):])
		_, _ = federation.ParseCountries(file.Text)
		z, err := federation.Verify(t.Context(), fx.root, alteredSource{fx.dir, file}, fx.now)
		if err == nil && (z.Version != want.Version || !reflect.DeepEqual(z.Countries, want.Countries)) {
			t.Errorf("Verify returned a different zone for the altered file %s", file.Text)
		}
	})
}

func TestOSErrorIsNotReportedAsDamagedZone(t *testing.T) {
	fx := newFixture(t)
	fx.must(fx.refresh())
	testkit.ExpectOpenFileLimitError(t, fx.follower.Load)
	fx.must(fx.follower.Load())
}
