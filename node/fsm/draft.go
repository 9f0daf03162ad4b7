package fsm

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/state"
)

// RestoringState is the state database of a restore in progress. Unlike a running node's state, it can be rolled back to a savepoint.
type RestoringState struct {
	*state.Store // replaced by RollBackToSavepoint

	// SharedPrefix is the history that this state shares with the original registry. The caller sets it when it applies entries
	// that differ from the original registry's. It is nil if nothing differs.
	SharedPrefix *HistoryPrefix

	dir     string
	options state.Options
}

// HistoryPrefix is the beginning of a registry's history: the log entries before Position, and the Raft entries up to Index.
type HistoryPrefix struct{ Position, Index uint64 }

// OpenRestoringState opens the state in dir. o.FS must be set.
func OpenRestoringState(dir string, o state.Options) (*RestoringState, error) {
	store, err := state.Open(dir, o)
	if err != nil {
		return nil, err
	}
	return &RestoringState{Store: store, dir: dir, options: o}, nil
}

// savepointDir returns the savepoint's directory. It is named so that OpenDir and RemoveAllStates clean it up after a crash.
func (d *RestoringState) savepointDir() string { return d.dir + partial }

func (d *RestoringState) savepointState() string {
	return d.options.FS.PathJoin(d.savepointDir(), "state")
}

// SetSavepoint takes a snapshot of the state for RollBackToSavepoint. It returns an empty scratch file, which the caller must
// close. ReleaseSavepoint and Close remove both the snapshot and the file.
func (d *RestoringState) SetSavepoint() (vfs.File, error) {
	fs := d.options.FS
	if err := fs.MkdirAll(d.savepointDir(), 0o700); err != nil {
		return nil, err
	}
	if err := d.SnapshotTo(d.savepointState()); err != nil {
		return nil, err
	}
	return fs.Create(fs.PathJoin(d.savepointDir(), "notes"), vfs.WriteCategoryUnspecified)
}

func (d *RestoringState) ReleaseSavepoint() error { return d.options.FS.RemoveAll(d.savepointDir()) }

// RollBackToSavepoint discards all entries applied since SetSavepoint. It can be called once per savepoint. After an error, only
// Close may be called.
func (d *RestoringState) RollBackToSavepoint() error {
	fs := d.options.FS
	err := d.Store.Close()
	d.Store = nil
	if err != nil {
		return err
	}

	if err := fs.RemoveAll(d.dir); err != nil {
		return err
	}
	if err := fs.Rename(d.savepointState(), d.dir); err != nil {
		return err
	}
	if err := vfsutil.SyncDir(fs, fs.PathDir(d.dir)); err != nil {
		return err
	}

	d.Store, err = state.Open(d.dir, d.options)
	return err
}

// Close closes the state, and removes the savepoint.
func (d *RestoringState) Close() (err error) {
	if d.Store != nil {
		err = d.Store.Close()
	}
	return errors.Join(err, d.ReleaseSavepoint())
}
