package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/clock"
)

// A sink is the raft.SnapshotSink for one snapshot. Raft uses it in two ways. For a snapshot from another node, Raft writes an
// archive, which the sink unpacks beside the active state. For a local snapshot, Raft writes nothing and only calls Close. A sink
// is not safe for concurrent use: Raft uses it from one goroutine.
type sink struct {
	snaps              *SnapshotStore
	id                 string
	index, term        uint64
	configuration      []byte // the encoded Raft configuration
	configurationIndex uint64 // Raft index of the configuration

	receiver *archive.Receiver // nil until something is written
	name     string            // the directory into which the archive is unpacked
	partial  *trackedSnapshot  // the receiver's temporary directory
	size     int64             // bytes received
	closed   bool
}

// ID implements raft.SnapshotSink.
func (s *sink) ID() string { return s.id }

// Write implements raft.SnapshotSink. It receives the next bytes of a snapshot from another node.
func (s *sink) Write(p []byte) (int, error) {
	if s.receiver == nil {
		if err := s.startReceiving(); err != nil {
			return 0, err
		}
	}

	// waitingSince records when this node began waiting for the sender, to detect a stalled transfer. Clear it during the write,
	// because time spent on the local disk is not the sender's fault.
	s.snaps.waitingSince.Store(0)
	n, err := s.receiver.Write(p)
	s.size += int64(n)
	s.snaps.waitingSince.Store(int64(clock.SinceStart()))
	return n, err
}

// startReceiving checks that this node may install the snapshot, and creates the receiver.
func (s *sink) startReceiving() error {
	d := s.snaps.dir
	if d == nil {
		return ErrNoTransferDir
	}
	if index, _ := s.snaps.st.AppliedIndexAndTerm(); s.index < index {
		return fmt.Errorf("refused an outdated snapshot: another node sends its state as of index %d, "+
			"but this node has applied %d already", s.index, index)
	}

	// The snapshot's term is normally no higher than this node's, because Raft has adopted the term of the sender's request. But
	// a deposed leader may apply its successor's entries, and then send a snapshot in a request that still carries the old term.
	// Installing that snapshot would put the state's term above Raft's. At its next start, this node would conclude that its Raft
	// log was rolled back.
	if term, err := s.snaps.node.Term(); err != nil || s.term > term {
		return errors.Join(err, fmt.Errorf("refused a snapshot: a former leader, of term %d or earlier, "+
			"sent a snapshot from the later term %d: "+
			"this node accepts it only from the newer leader", term, s.term))
	}

	s.name = d.newName(s.index, s.term)
	s.partial = d.trackIncoming(s.name + partial)
	s.receiver = archive.NewReceiver(d.fs, d.fs.PathJoin(d.dir, s.name), archive.ReceiveLimits{Reserve: SnapshotMinFreeBytes}, nil)
	return nil
}

// SnapshotMinFreeBytes is how many bytes of disk space must stay free when a snapshot is received.
const SnapshotMinFreeBytes = 64 << 20

// Cancel implements raft.SnapshotSink.
func (s *sink) Cancel() error {
	s.snaps.waitingSince.Store(0)
	if s.receiver != nil {
		s.receiver.Abort()
		return s.snaps.dir.removeSnapshot(s.partial)
	}
	return nil
}

// Close implements raft.SnapshotSink. Raft may call it more than once.
func (s *sink) Close() error {
	s.snaps.waitingSince.Store(0)
	switch {
	case s.closed:
		return nil
	case s.receiver != nil:
		s.closed = true
		return s.finishReceiving()
	}

	// Nothing was written, so this is a local snapshot. The state must hold the cluster's configuration durably, because Raft
	// will now truncate its log. That log may hold the only other copy of the configuration.
	data, configurationIndex := s.snaps.st.RaftConfiguration()
	if bytes.Equal(data, s.configuration) || configurationIndex > s.index {
		return nil // the configuration is unchanged, or the state has since applied a newer one
	}
	if err := s.snaps.st.SetRaftConfiguration(s.configuration, s.configurationIndex); err != nil {
		return fmt.Errorf("cannot persist the Raft configuration: %w", err)
	}
	return s.snaps.st.Flush()
}

// finishReceiving verifies and syncs a received snapshot, and registers it. Raft activates the snapshot later, through
// StateMachine.Restore.
func (s *sink) finishReceiving() error {
	d := s.snaps.dir
	h, err := s.receiver.Finish()
	_ = d.removeSnapshot(s.partial) // if the removal fails, ExpireSnapshots retries it and reports the error
	if err != nil {
		return err
	}

	if h.Index != s.index || h.Term != s.term {
		return errors.Join(fmt.Errorf("the received snapshot is at index %d of term %d, "+
			"but the sender announced index %d of term %d, so it was discarded",
			h.Index, h.Term, s.index, s.term),
			d.removeSnapshot(d.trackIncoming(s.name)))
	}

	s.snaps.mu.Lock()
	defer s.snaps.mu.Unlock()
	if s.snaps.received == nil {
		s.snaps.received = make(map[string]receivedSnapshot)
	}
	s.snaps.received[s.id] = receivedSnapshot{
		name: s.name, meta: *metaOf(s.id, s.index, s.term, s.configuration, s.configurationIndex, s.size),
		Reader: bytes.NewReader(nil), Closer: io.NopCloser(nil), // Raft requires a stream, but the data are on disk already
	}
	return nil
}
