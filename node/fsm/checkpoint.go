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
	index, hash := copied.StateHash()
	h.Index, h.StateHash = index, hex.EncodeToString(hash[:])
	_, h.Term = copied.Applied()
	h.Configuration, h.ConfigurationIndex = copied.Configuration()
	h.Position, h.Level, h.Created = copied.NextPosition(), copied.Level(), time.Now().UTC()
	if p := copied.Policy(); p != nil {
		h.Country = string(p.Country)
	}
	if p := copied.Log().Published(); p != nil {
		h.Published = p.Note
	}
	if check != nil {
		err = check(copied)
	}
	if err = errors.Join(err, copied.Close()); err != nil {
		return nil, errors.Join(err, remove())
	}
	source, err := archive.New(d.fs, dir, h)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	r := source.Reader()
	return &Checkpoint{Source: source, Reader: r, closers: func() error { return errors.Join(r.Close(), remove()) }}, nil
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
	if err = copied.VerifyContent(ctx); err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w: %s", err, IfDamaged)
	}
	if cerr := copied.Close(); err == nil {
		err = cerr
	}
	return err
}
