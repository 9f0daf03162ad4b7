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
var withSpecVersion = map[string]func(w *world, spec string){
	"root": func(w *world, spec string) {
		var digest string
		forge(w, "1.root.json", "2.root.json", func(r *metadata.RootType) {
			r.Version, r.SpecVersion = 2, spec
			digest = federation.Digest(*r)
		}, "anna", "ben")
		forge(w, "1.targets.json", "2.targets.json", func(t *metadata.TargetsType) {
			t.Version, t.UnrecognizedFields[federation.RootMember] = 2, digest
		}, "anna", "ben")
		w.forgeSnapshot(2)
	},
	"targets": func(w *world, spec string) {
		forge(w, "1.targets.json", "2.targets.json", func(t *metadata.TargetsType) { t.Version, t.SpecVersion = 2, spec }, "anna", "ben")
		w.forgeSnapshot(2)
	},
	"snapshot": func(w *world, spec string) {
		w.forgeSnapshot(1)
		name := federation.RoleFile("snapshot", w.follower.Zone().Timestamp().Version+1)
		forge(w, name, name, func(s *metadata.SnapshotType) { s.SpecVersion = spec }, "online")
	},
	"timestamp": func(w *world, spec string) {
		w.forgeTimestamp(func(t *metadata.TimestampType) { t.Version, t.SpecVersion = t.Version+1, spec })
	},
}

func TestOnlyVersion1OfTUFIsRead(t *testing.T) {
	t.Parallel()
	for role, sign := range withSpecVersion {
		for spec, refusal := range map[string]string{"1.1.0": "", "2.0.0": "upgrade dcann", "10.0.0": "upgrade dcann", "": "expected 1."} {
			if role != "timestamp" && spec != "1.1.0" && spec != "2.0.0" {
				continue // all roles share one check, so one role covers the odd versions
			}
			t.Run(role+" "+spec, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				before, next := w.follower.Zone().Roles, w.propose()
				w.must(next.Sign(w.published(), w.keys["anna"], w.now))
				w.must(next.Sign(w.published(), w.keys["ben"], w.now))
				sign(w, spec)

				// Every reader of the zone must come to the same result.
				_, verifyErr := federation.Verify(t.Context(), w.root, w.dir, w.now)
				_, publishedErr := board.Published(w.dir, nil)
				for _, err := range []error{verifyErr, publishedErr, w.refresh(), w.keep()} {
					if refusal == "" {
						w.must(err)
					} else {
						w.refuses(err, registry.Unverifiable, refusal)
					}
				}
				if refusal == "" {
					return
				}
				w.refuses(board.Publish(w.dir, next, w.keys["online"], w.now), registry.Unverifiable, refusal)
				restarted := w.follow(string(w.follower.Dir()))
				w.must(restarted.Load())
				if restarted.Zone().Roles != before {
					t.Errorf("the follower has %v, want its last good zone, %v", restarted.Zone().Roles, before)
				}
			})
		}
	}
}

func TestRootOfNewerTUFVersionCannotBePinned(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	withSpecVersion["root"](w, "2.0.0")
	_, err := federation.NewFollower(federation.Config{Root: w.read("2.root.json")})
	w.refuses(err, registry.Invalid, "upgrade dcann")
	_, err = federation.Open(t.Context(), w.read("2.root.json"), w.dir)
	w.refuses(err, registry.Unverifiable, "upgrade dcann")
}

// An operator who is told that the copy is damaged moves it away, and loses the protection against a rollback.
func TestCopyOfNewerTUFVersionIsNotReportedAsDamaged(t *testing.T) {
	t.Parallel()
	for role, sign := range withSpecVersion {
		w, copied := newWorld(t), filepath.Join(t.TempDir(), "copy")
		sign(w, "2.0.0")
		w.must(os.CopyFS(copied, os.DirFS(string(w.dir))))
		err := w.follow(copied).Load()
		w.refuses(err, registry.Invalid, "upgrade dcann")
		if strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s: got %v, want an error that does not call the copy damaged", role, err)
		}
	}
}
