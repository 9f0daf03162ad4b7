package fsm

import (
	"errors"
	"path"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/state"
)

// A crash can leave other states and snapshots beside the active state. The next start removes them, because they waste disk
// space: a snapshot keeps files that the state replaced long ago.
func TestOpenDirRemovesLeftoverStates(t *testing.T) {
	t.Parallel()

	// The active state is either a new node's initial state, or a snapshot installed at index 9 and term 1.
	for _, active := range []string{firstState, statePrefix + "9-1-1"} {
		t.Run(active, func(t *testing.T) {
			t.Parallel()
			fs := vfs.NewMem()
			stateDir, err := OpenDir(fs, "data")
			if err != nil {
				t.Fatal(err)
			}
			if active != firstState {
				if err := stateDir.activate(active, 9, 1); err != nil {
					t.Fatal(err)
				}
			}

			// Beside the Raft log and the active state, create two snapshots, an unused state, a partial state and a temporary
			// pointer file.
			for _, name := range []string{
				"raft", active, firstState, // firstState may be left over from when it was active
				path.Base(stateDir.snapshotPath()), path.Base(stateDir.snapshotPath()),
				stateDir.newName(7, 1), stateDir.newName(8, 1) + partial, pointerFile + vfsutil.TemporarySuffix,
			} {
				if err := fs.MkdirAll(fs.PathJoin("data", name, "full"), 0o700); err != nil {
					t.Fatal(err)
				}
			}

			want := []string{"raft", active}
			if active != firstState {
				want = append(want, pointerFile)
			}
			if stateDir, err = OpenDir(fs, "data"); err != nil {
				t.Fatal(err)
			}

			left, err := fs.List("data")
			slices.Sort(left)
			slices.Sort(want)
			if err != nil || !slices.Equal(left, want) || stateDir.current != active {
				t.Errorf("got the files %q and the active state %s, %v, want %q and %s", left, stateDir.current, err, want, active)
			}
		})
	}
}

// OpenDir and RemoveAllStates leave an operator's files alone, even if their names resemble the node's own. Matching only the
// prefixes "state" and "checkpoint-" would delete backups and the checkpoint key.
func TestCleanupKeepsOperatorFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	names := []string{"checkpoint-key.pem", "state-copy", "state-2026-07-01.backup", "state.backup"}
	for _, name := range names {
		if err := durable.Create(path.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	_, err := OpenDir(vfs.Default, dir)
	if err := errors.Join(err, RemoveAllStates(dir)); err != nil {
		t.Fatal(err)
	}
	if left, _ := vfs.Default.List(dir); len(left) != len(names) {
		t.Errorf("got the files %q, want %q", left, names)
	}
}

func TestOpenFileLimitIsNotReportedAsCorruption(t *testing.T) {
	stateDir, err := OpenDir(vfs.Default, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	testkit.ExpectOpenFileLimitError(t, func() error {
		_, err := stateDir.Open(state.Options{})
		return err
	})
}
