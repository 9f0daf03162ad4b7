package begin

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/fsm"
)

// checkLogFitsState refuses a log and a state that do not belong together.
func (d *Data) checkLogFitsState() error {
	durable, err := d.State.DurableIndex()
	if err != nil {
		return err
	}
	_, term := d.State.Applied()
	return d.Log.CheckFits(durable, term)
}

// fitLogToInstalled makes the log fit a state that came from another node or from a backup. It runs before
// anything else uses the two.
func (d *Data) fitLogToInstalled() error {
	snapshotIndex, snapshotTerm, installed := d.StateDir.Received()
	index, term := d.State.Applied()
	if !installed || index != snapshotIndex || term != snapshotTerm {
		return nil // the state was not installed, or the node has applied entries since
	}
	return d.Log.FitTo(index, term)
}

// unfitFile is a file beside the Raft log that says which state of this node was found to be wrong, and how.
// Without it, a restarted node would serve that state again until the next comparison.
const unfitFile = "unfit"

// MarkUnfit keeps the node from starting on its present state again.
func (d *Data) MarkUnfit(why error) error {
	return files.Replace(filepath.Join(d.dir, unfitFile), []byte(d.StateDir.Name()+"\n"+why.Error()), 0o600)
}

// CheckFit returns an error if the state in force was found to be wrong before. If another state was
// installed since, it removes the file.
func CheckFit(dir string, stateDir *fsm.Dir) error {
	path := filepath.Join(dir, unfitFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if name, why, _ := strings.Cut(string(text), "\n"); name == stateDir.Name() {
		return fmt.Errorf("an earlier run marked this node's data as invalid: %s (to start with it anyway, remove %s)", why, path)
	}
	return os.Remove(path)
}
