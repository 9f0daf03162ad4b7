package federation_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

func TestRunningFollowerNoticesDamageToEachFileOfItsCopy(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.publishNewRoot()
	f := fx.newFollower(t.TempDir())
	fx.must(f.Refresh(t.Context()))

	paths := rogue.Must(filepath.Glob(filepath.Join(string(f.Dir()), "*.json")))
	if len(paths) != 6 {
		t.Fatalf("the copy has the files %q, want two roots and four others", paths)
	}
	for _, path := range paths {
		if filepath.Base(path) == "1.root.json" { // the follower uses the pinned root instead
			continue
		}
		intact := rogue.Must(os.ReadFile(path))
		fx.must(os.WriteFile(path, intact[:len(intact)/2], 0o644))
		fx.wantError(f.Load(), registry.Invalid, "is damaged")

		fx.must(os.WriteFile(path, intact, 0o644))
		fx.must(f.Load())
	}
}

// Another process may store a new root without the zone's other files. The root may revoke the keys of the current zone.
func TestRunningFollowerTrustsRootThatAnotherProcessStored(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	restoreOldZone := fx.backup()
	delete(fx.keys, "online")
	fx.publishNewRoot()
	fx.must(fx.follower.Dir().Write(federation.File{Name: "2.root.json", Text: fx.read("2.root.json")}))

	restoreOldZone()
	fx.wantError(fx.follower.RefreshFrom(t.Context(), fx.dir), registry.Unverifiable, "got 0, want 1")
}

func TestRunningFollowerKeepsReportingConflictingRootInItsCopy(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	restoreFirstZone := fx.backup()
	fx.publishNewRoot()
	fx.must(fx.refresh())

	// The board signs another root with the same version, which differs in its expiry.
	restoreFirstZone()
	fx.now = fx.now.Add(time.Minute)
	fx.publishNewRoot()
	fx.must(fx.follower.Dir().Write(federation.File{Name: "2.root.json", Text: fx.read("2.root.json")}))

	for range 2 { // the first call reads the conflicting root into memory
		fx.wantError(fx.follower.Load(), registry.Invalid, "is damaged")
	}
}

// publishNewRoot publishes a root with the same board, and with the fixture's current online key.
func (fx *fixture) publishNewRoot() {
	p := fx.propose()
	p.Board = board.FromZone(fx.published())
	p.Board.Online = fx.publicKey("online")
	fx.must(fx.publish(p, "anna", "ben"))
}
