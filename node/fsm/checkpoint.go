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

// sentCheckpoint is a checkpoint for another node. While it is open, and for afterSending after that, the log
// is kept. Raft closes it once.
type sentCheckpoint struct {
	*Checkpoint
	snaps *Snapshots
}

func (s *sentCheckpoint) Close() error {
	s.snaps.KeepLogFor(afterSending)
	s.snaps.sending.Add(-1)
	return s.Checkpoint.Close()
}

// Checkpoint is a copy of a state, to be read as an archive. Close removes the copy. Not safe for concurrent
// use.
type Checkpoint struct {
	*archive.Source
	io.Reader
	closers func() error
}

// Close removes the copy from the disk.
func (c *Checkpoint) Close() error { return c.closers() }

// OpenCheckpoint makes a copy of st by hard links, which costs a flush, and fills in the header h from it.
// check, unless nil, looks at the copy first. If check returns an error, OpenCheckpoint removes the copy and
// returns that error.
func OpenCheckpoint(st *state.Store, d *Dir, h archive.Header, check func(*state.Store) error) (*Checkpoint, error) {
	dir := d.checkpointPath()
	if err := st.Checkpoint(dir); err != nil {
		return nil, errors.Join(err, d.fs.RemoveAll(dir))
	}
	remove := func() error { return d.fs.RemoveAll(dir) }
	// Only the copy itself tells what it holds: entries are applied and flushed while it is made.
	copied, err := state.Open(dir, state.Options{FS: d.fs, ReadOnly: true, CacheBytes: 1 << 20})
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	describe(&h, copied)
	if check != nil {
		err = check(copied)
	}
	err = errors.Join(err, copied.Close())
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	source, err := archive.New(d.fs, dir, h)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	r := source.Reader()
	return &Checkpoint{Source: source, Reader: r, closers: func() error { return errors.Join(r.Close(), remove()) }}, nil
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

// VerifyCopy reads all rows of a copy of st from the disk, and compares them with the hash of the state.
// Nothing waits for it. With a nil d it reads st itself.
func (d *Dir) VerifyCopy(ctx context.Context, st *state.Store) error {
	if d == nil {
		return st.VerifyContent(ctx)
	}
	dir := d.checkpointPath()
	defer func() { _ = d.fs.RemoveAll(dir) }()
	if err := st.Checkpoint(dir); err != nil {
		return err
	}
	copied, err := state.Open(dir, state.Options{FS: d.fs, ReadOnly: true, CacheBytes: 1 << 20})
	if err != nil {
		return err
	}
	err = copied.VerifyContent(ctx)
	closeErr := copied.Close()
	switch {
	case err == nil:
		return closeErr
	case ctx.Err() != nil:
		return err
	}
	return fmt.Errorf("%w: %s", err, IfDamaged)
}
