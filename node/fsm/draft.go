package fsm

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/state"
)

// Draft is the state of a restore that is under way. Unlike a node's state, it can return to an earlier entry.
type Draft struct {
	*state.Store // Rewind replaces it

	// Shared is set by whoever applies entries that differ from the original registry's. It is nil if all are the same.
	Shared *Prefix

	dir     string
	options state.Options
}

// Prefix is a part of a registry's history: the journal entries before Position, and the Raft entries up to Index.
type Prefix struct{ Position, Index uint64 }

// OpenDraft opens the state in dir. o.FS must be set.
func OpenDraft(dir string, o state.Options) (*Draft, error) {
	store, err := state.Open(dir, o)
	if err != nil {
		return nil, err
	}
	return &Draft{Store: store, dir: dir, options: o}, nil
}

// markDir has a name that OpenDir and RemoveAll remove after a crash.
func (d *Draft) markDir() string { return d.dir + partial }

func (d *Draft) markedState() string { return d.options.FS.PathJoin(d.markDir(), "state") }

// Mark keeps a snapshot of the state for Rewind. It returns an empty file for the caller's notes, which the caller must close. Unmark
// and Close remove both.
func (d *Draft) Mark() (vfs.File, error) {
	fs := d.options.FS
	if err := fs.MkdirAll(d.markDir(), 0o700); err != nil {
		return nil, err
	}
	if err := d.SnapshotTo(d.markedState()); err != nil {
		return nil, err
	}
	return fs.Create(fs.PathJoin(d.markDir(), "notes"), vfs.WriteCategoryUnspecified)
}

// Unmark frees the disk space of the mark.
func (d *Draft) Unmark() error { return d.options.FS.RemoveAll(d.markDir()) }

// Rewind discards all entries since Mark. It works once for each mark. After an error, only Close may be called.
func (d *Draft) Rewind() error {
	fs := d.options.FS
	err := d.Store.Close()
	d.Store = nil
	if err != nil {
		return err
	}

	if err := fs.RemoveAll(d.dir); err != nil {
		return err
	}
	if err := fs.Rename(d.markedState(), d.dir); err != nil {
		return err
	}
	if err := vfsutil.SyncDir(fs, fs.PathDir(d.dir)); err != nil {
		return err
	}

	d.Store, err = state.Open(d.dir, d.options)
	return err
}

// Close closes the state, and removes the mark.
func (d *Draft) Close() (err error) {
	if d.Store != nil {
		err = d.Store.Close()
	}
	return errors.Join(err, d.Unmark())
}
