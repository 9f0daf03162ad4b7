package fsm

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Former bug: the files of the state were synced, but the directory above theirs was not. So a power failure
// could remove the whole directory of the state.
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
