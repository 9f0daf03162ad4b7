package fsm

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/node/state"
)

// A snapshot whose files cannot be deleted stays listed, so that ExpireSnapshots tries again.
func TestFailedSnapshotRemovalIsRetried(t *testing.T) {
	removal := error(syscall.EPERM)
	d, err := OpenDir(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpRemoveAll {
			return removal
		}
		return nil
	})), "data")
	if err != nil {
		t.Fatal(err)
	}

	st, err := d.Open(state.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	// VerifyStateOnDisk takes a temporary snapshot, which it then fails to remove.
	if err := d.VerifyStateOnDisk(t.Context(), st); err != nil {
		t.Fatal(err)
	}
	if _, err := d.ExpireSnapshots(0, time.Hour); !errors.Is(err, syscall.EPERM) || len(d.Snapshots()) != 1 {
		t.Errorf("while removals fail: got %v and %v, want their error and one snapshot", err, d.Snapshots())
	}

	removal = nil
	if _, err := d.ExpireSnapshots(0, time.Hour); err != nil || len(d.Snapshots()) != 0 {
		t.Errorf("once removals work: got %v and %v, want neither", err, d.Snapshots())
	}
}
