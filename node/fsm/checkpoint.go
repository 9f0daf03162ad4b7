package fsm

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry/state"
)

// This file makes snapshots of the state, the registry's Pebble database: to send to another node, to back up, or to verify.

// sentSnapshot is a snapshot that is being streamed to another node. The receiver will need the Raft entries that follow
// it, so the Raft log is not truncated while it is open, nor for keepLogAfterSend afterwards. Raft closes it exactly once.
type sentSnapshot struct {
	*Checkpoint
	snaps *Snapshots
}

func (s *sentSnapshot) Close() error {
	s.snaps.KeepLogFor(keepLogAfterSend)
	s.snaps.sending.Add(-1)
	return s.Checkpoint.Close()
}

// Checkpoint is a point-in-time snapshot of the state, readable as an archive. It is named after the Pebble checkpoint
// that backs it, and is unrelated to the signed checkpoints of the transparency log. Not safe for concurrent use.
type Checkpoint struct {
	*archive.Source
	io.Reader
	cleanup func() error
}

// Close removes the snapshot from the disk.
func (c *Checkpoint) Close() error { return c.cleanup() }

// OpenCheckpoint takes a snapshot of st, and completes the header h from it. The snapshot consists of hard links, so it
// costs only a flush. If check is not nil, it is called with the snapshot. If it returns an error, OpenCheckpoint removes
// the snapshot and returns that error.
func OpenCheckpoint(st *state.Store, d *Dir, h archive.Header, check func(*state.Store) error) (*Checkpoint, error) {
	dir := d.snapshotPath()
	if err := st.Checkpoint(dir); err != nil {
		return nil, errors.Join(err, d.fs.RemoveAll(dir))
	}
	remove := func() error { return d.fs.RemoveAll(dir) }

	// Read the header's values from the snapshot and not from st, which keeps applying entries in the meantime.
	snapshot, err := state.Open(dir, state.Options{FS: d.fs, ReadOnly: true, CacheBytes: 1 << 20})
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	describe(&h, snapshot)
	if check != nil {
		err = check(snapshot)
	}
	err = errors.Join(err, snapshot.Close())
	if err != nil {
		return nil, errors.Join(err, remove())
	}

	source, err := archive.New(d.fs, dir, h)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	r := source.Reader()
	return &Checkpoint{Source: source, Reader: r, cleanup: func() error { return errors.Join(r.Close(), remove()) }}, nil
}

// describe fills in the fields of h that describe the state st.
func describe(h *archive.Header, st *state.Store) {
	index, hash := st.StateHash()
	h.Index = index
	h.StateHash = hex.EncodeToString(hash[:])
	_, h.Term = st.Applied()
	h.Configuration, h.ConfigurationIndex = st.Configuration()
	h.Position = st.NextPosition()
	h.Level = st.Level()
	h.Created = time.Now().UTC()

	if p := st.Policy(); p != nil {
		h.Country = string(p.Country)
	}
	if p := st.Log().Published(); p != nil {
		h.Published = p.Note
	}
}

// VerifyCopy detects corruption on disk. It takes a snapshot of st, reads all of its rows, and checks them against the hash
// that the state keeps of its content. It does not block writes to st. If d is nil, there is no place for a snapshot, so it
// reads st itself.
func (d *Dir) VerifyCopy(ctx context.Context, st *state.Store) error {
	if d == nil {
		return st.VerifyContent(ctx)
	}

	dir := d.snapshotPath()
	defer func() { _ = d.fs.RemoveAll(dir) }()
	if err := st.Checkpoint(dir); err != nil {
		return err
	}

	snapshot, err := state.Open(dir, state.Options{FS: d.fs, ReadOnly: true, CacheBytes: 1 << 20})
	if err != nil {
		return err
	}
	err = snapshot.VerifyContent(ctx)
	closeErr := snapshot.Close()
	switch {
	case err == nil:
		return closeErr
	case ctx.Err() != nil:
		return err
	}
	return fmt.Errorf("%w: %s", err, IfDamaged)
}
