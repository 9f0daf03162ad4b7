package startup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/fsm"
)

// checkLogMatchesState returns an error if the Raft log and the state do not belong together.
func (d *NodeStorage) checkLogMatchesState() error {
	durable, err := d.State.DurableIndex()
	if err != nil {
		return err
	}
	_, term := d.State.AppliedIndexAndTerm()
	return d.Log.CheckMatchesState(durable, term)
}

// alignLogWithSnapshot adjusts the Raft log to a state that was just installed from a snapshot or a backup. It must
// run before anything else uses the log or the state.
func (d *NodeStorage) alignLogWithSnapshot() error {
	snapshotIndex, snapshotTerm, installed := d.StateDir.InstalledSnapshotIndexAndTerm()
	index, term := d.State.AppliedIndexAndTerm()
	if !installed || index != snapshotIndex || term != snapshotTerm {
		return nil // the state does not come from a snapshot or backup, or has applied entries since then
	}
	return d.Log.AlignWithSnapshot(index, term)
}

// invalidStateFile is a marker file beside the Raft log. It is written when a comparison of all nodes' states shows that this
// node's state is wrong. It holds the name of the state's directory, and the reason. Without the file, a restarted node would
// serve that state again until the next comparison.
const invalidStateFile = "unfit"

// MarkStateInvalid writes a marker file that declares the current state invalid, so that the node refuses to start on that state
// again.
func (d *NodeStorage) MarkStateInvalid(why error) error {
	return vfsutil.ReplaceFile(filepath.Join(d.dir, invalidStateFile), []byte(d.StateDir.ActiveStateName()+"\n"+why.Error()), 0o600)
}

// CheckStateValid returns an error if MarkStateInvalid has declared the current state invalid. If another state has been
// installed since, it removes the marker file.
func CheckStateValid(dataDir string, stateDir *fsm.Dir) error {
	path := filepath.Join(dataDir, invalidStateFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	if name, why, _ := strings.Cut(string(text), "\n"); name == stateDir.ActiveStateName() {
		return fmt.Errorf("an earlier run marked this node's data as invalid: %s (to start with it anyway, remove %s)", why, path)
	}
	return os.Remove(path)
}
