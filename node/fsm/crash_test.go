package fsm

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// OpenDir syncs the parent of the directory that it creates. Otherwise a power failure could remove the whole state,
// although its files were synced.
func TestStateDirectorySurvivesPowerFailure(t *testing.T) {
	t.Parallel()
	disk := vfs.NewCrashableMem()
	if _, err := OpenDir(disk, "data"); err != nil {
		t.Fatal(err)
	}
	if _, err := disk.CrashClone(vfs.CrashCloneCfg{}).Stat("data"); err != nil {
		t.Errorf("stat after the power failure: got %v, want the directory to exist", err)
	}
}
