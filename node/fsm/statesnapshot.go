package fsm

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/state"
)

// This file makes snapshots of the state, the registry's Pebble database: to send to another node, to back up, or to verify.

// sentSnapshot is a snapshot that is being streamed to another node. The receiver will need the Raft entries that follow the
// snapshot. MustKeepRaftLog therefore returns true while the snapshot is open, and for keepLogAfterSend afterwards.
type sentSnapshot struct {
	*StateSnapshot
	snaps  *SnapshotStore
	closed bool
}

// Close implements io.Closer. Only the first call has an effect.
func (s *sentSnapshot) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true

	s.snaps.KeepRaftLogFor(keepLogAfterSend)
	s.snaps.sending.Add(-1)
	return s.StateSnapshot.Close()
}

// StateSnapshot is a point-in-time snapshot of the state, readable as an archive. A Pebble checkpoint backs it.
// Not safe for concurrent use.
type StateSnapshot struct {
	*archive.SourceDir
	io.Reader
	cleanup func() error
}

// Close removes the snapshot from the disk.
func (s *StateSnapshot) Close() error { return s.cleanup() }

// OpenStateSnapshot takes a snapshot of st, and fills in the rest of the header from that snapshot. The snapshot consists of hard
// links, so it costs only a flush. The optional callback is called with the snapshot. If the callback fails, OpenStateSnapshot
// removes the snapshot and returns the error.
func OpenStateSnapshot(st *state.Store, d *Dir, header archive.Header, checkSnapshot func(*state.Store) error) (*StateSnapshot, error) {
	return OpenStateSnapshotContext(context.Background(), st, d, header, func(_ context.Context, snapshot *state.Store) error {
		if checkSnapshot == nil {
			return nil
		}
		return checkSnapshot(snapshot)
	})
}

// OpenStateSnapshotContext is like OpenStateSnapshot, but requires the callback. The callback's context ends with ctx, or
// when the snapshot expires (Dir.ExpireSnapshots).
func OpenStateSnapshotContext(
	ctx context.Context, st *state.Store, d *Dir, header archive.Header, checkSnapshot func(context.Context, *state.Store) error,
) (*StateSnapshot, error) {
	purpose := "another node"
	if header.Kind == "backup" {
		purpose = purposeBackup
	}
	snapshot, expiry, err := d.takeSnapshot(st, purpose)
	if err != nil {
		return nil, err
	}

	// Read the header's values from the snapshot and not from st, which keeps applying entries in the meantime.
	err = d.inspect(ctx, expiry, snapshot, func(ctx context.Context, copied *state.Store) error {
		describe(&header, copied)
		return checkSnapshot(ctx, copied)
	})
	if err != nil {
		return nil, errors.Join(err, d.removeSnapshot(snapshot))
	}

	source, err := archive.NewSourceDir(d.fs, snapshot.path, header)
	if err != nil {
		return nil, errors.Join(err, d.removeSnapshot(snapshot))
	}

	// On expiry, remove the files without waiting for the snapshot's reader, which may hang. The reader then fails to open the
	// next file.
	stop := context.AfterFunc(expiry, func() { _ = d.removeSnapshot(snapshot) })
	reader := source.Reader()
	cleanup := func() error {
		stop()
		return errors.Join(context.Cause(expiry), reader.Close(), d.removeSnapshot(snapshot))
	}
	return &StateSnapshot{SourceDir: source, Reader: reader, cleanup: cleanup}, nil
}

// describe fills in the fields of h that describe the state st.
func describe(h *archive.Header, st *state.Store) {
	index, hash := st.StateHash()
	h.Index = index
	h.StateHash = hex.EncodeToString(hash[:])
	_, h.Term = st.AppliedIndexAndTerm()
	h.Configuration, h.ConfigurationIndex = st.RaftConfiguration()
	h.Position = st.NextLogPosition()
	h.ClusterVersion = st.ClusterVersion()
	h.Created = time.Now().UTC()

	if p := st.Policy(); p != nil {
		h.Country = string(p.Country)
	}
	if p := st.Log().CurrentPublication(); p != nil {
		h.Published = p.Note
	}
}

// VerifyStateOnDisk detects corruption on disk. It takes a snapshot of st, reads all of the snapshot's rows, and checks them
// against the state's stored content hash. It does not block writes to st. If d is nil, there is no directory for a snapshot, so
// the method reads st itself.
func (d *Dir) VerifyStateOnDisk(ctx context.Context, st *state.Store) error {
	if d == nil {
		return st.VerifyContent(ctx)
	}

	snapshot, expiry, err := d.takeSnapshot(st, "a full check")
	if err != nil {
		return err
	}
	defer func() { _ = d.removeSnapshot(snapshot) }() // if the removal fails, ExpireSnapshots retries it and reports the error

	return d.inspect(ctx, expiry, snapshot, func(ctx context.Context, copied *state.Store) error {
		err := copied.VerifyContent(ctx)
		if err == nil || ctx.Err() != nil || cause.IsLocalOSError(err) {
			return err
		}
		return fmt.Errorf("%w: %s", err, DamageAdvice)
	})
}
