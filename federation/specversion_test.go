package federation_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/registry"
)

// withSpecVersion maps each TUF role to a function that publishes a valid new file of that role with the given
// spec_version.
var withSpecVersion = map[string]func(fx *fixture, spec string){
	"root": func(fx *fixture, spec string) {
		var digest string
		forge(fx, "1.root.json", "2.root.json", func(r *metadata.RootType) {
			r.Version, r.SpecVersion = 2, spec
			digest = federation.Digest(*r)
		}, "anna", "ben")

		forge(fx, "1.targets.json", "2.targets.json", func(t *metadata.TargetsType) {
			t.Version = 2
			t.UnrecognizedFields[federation.RootMember] = digest
		}, "anna", "ben")
		fx.forgeSnapshot(2)
	},
	"targets": func(fx *fixture, spec string) {
		forge(fx, "1.targets.json", "2.targets.json", func(t *metadata.TargetsType) {
			t.Version, t.SpecVersion = 2, spec
		}, "anna", "ben")
		fx.forgeSnapshot(2)
	},
	"snapshot": func(fx *fixture, spec string) {
		fx.forgeSnapshot(1)
		name := federation.RoleFile("snapshot", fx.follower.Zone().Timestamp().Version+1)
		forge(fx, name, name, func(s *metadata.SnapshotType) { s.SpecVersion = spec }, "online")
	},
	"timestamp": func(fx *fixture, spec string) {
		fx.forgeTimestamp(func(t *metadata.TimestampType) { t.Version, t.SpecVersion = t.Version+1, spec })
	},
}

// A file of any TUF version 1.x is accepted. Any other version is refused, and the follower keeps its last good zone.
func TestFollowerAcceptsOnlyTUFMajorVersion1(t *testing.T) {
	t.Parallel()
	for role, sign := range withSpecVersion {
		for spec, wantText := range map[string]string{
			"1.1.0":  "",
			"2.0.0":  "upgrade dcann",
			"10.0.0": "upgrade dcann",
			"":       "expected 1.",
		} {
			if role != "timestamp" && spec != "1.1.0" && spec != "2.0.0" {
				continue // all roles share one check, so test the other versions only once
			}
			t.Run(role+" "+spec, func(t *testing.T) {
				t.Parallel()
				fx := newFixture(t)
				before := fx.follower.Zone().Roles
				next := fx.propose()
				fx.must(next.Sign(fx.published(), fx.keys["anna"], fx.now))
				fx.must(next.Sign(fx.published(), fx.keys["ben"], fx.now))
				sign(fx, spec)

				// Every reader of the zone must come to the same result.
				_, verifyErr := federation.Verify(t.Context(), fx.root, fx.dir, fx.now)
				_, publishedErr := board.OpenPublishedZone(fx.dir, nil)
				for _, err := range []error{verifyErr, publishedErr, fx.refresh(), fx.runKeeper()} {
					if wantText == "" {
						fx.must(err)
					} else {
						fx.wantError(err, registry.Unverifiable, wantText)
					}
				}

				if wantText == "" {
					return
				}

				fx.wantError(board.PublishProposal(fx.dir, next, fx.keys["online"], fx.now), registry.Unverifiable, wantText)
				restarted := fx.newFollower(string(fx.follower.Dir()))
				fx.must(restarted.Load())
				if restarted.Zone().Roles != before {
					t.Errorf("the follower has %v, want its last good zone, %v", restarted.Zone().Roles, before)
				}
			})
		}
	}
}

func TestRootOfNewerTUFVersionCannotBePinned(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	withSpecVersion["root"](fx, "2.0.0")
	_, err := federation.NewFollower(federation.Config{Root: fx.read("2.root.json")})
	fx.wantError(err, registry.Invalid, "upgrade dcann")
	_, err = federation.Open(t.Context(), fx.read("2.root.json"), fx.dir)
	fx.wantError(err, registry.Unverifiable, "upgrade dcann")
}

// An unsupported TUF version must not be reported as a damaged local copy. Such a report would make the operator move the copy
// away, and so lose rollback protection.
func TestNewerTUFVersionIsNotReportedAsDamage(t *testing.T) {
	t.Parallel()
	for role, sign := range withSpecVersion {
		fx := newFixture(t)
		copied := filepath.Join(t.TempDir(), "copy")
		sign(fx, "2.0.0")
		fx.must(os.CopyFS(copied, os.DirFS(string(fx.dir))))
		err := fx.newFollower(copied).Load()
		fx.wantError(err, registry.Invalid, "upgrade dcann")
		if strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s: got %v, want an error that does not call the copy damaged", role, err)
		}
	}
}
