package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/clock"
)

// sink is one snapshot being written. Not safe for concurrent use: Raft uses it from one goroutine.
type sink struct {
	snaps         *Snapshots
	id            string
	index, term   uint64
	configuration []byte
	at            uint64

	receiver *archive.Receiver // nil until something is written
	name     string
	size     int64
	closed   bool
}

// ID implements raft.SnapshotSink.
func (s *sink) ID() string { return s.id }

// Write implements raft.SnapshotSink. Only another node's state is written.
func (s *sink) Write(p []byte) (int, error) {
	if s.receiver == nil {
		d := s.snaps.dir
		if d == nil {
			return 0, ErrNoDir
		}
		if index, _ := s.snaps.st.Applied(); s.index < index {
			return 0, fmt.Errorf("refused an outdated snapshot: another node sends its state as of index %d, "+
				"but this node has applied %d already", s.index, index)
		}
		// By now Raft knows a term at least as high as the sender's. A state with an entry of a higher term
		// comes from a deposed leader that has since caught up with its successor. This node would then hold
		// a state of a term that it does not know.
		if term, err := s.snaps.node.Term(); err != nil || s.term > term {
			return 0, errors.Join(err, fmt.Errorf("refused a snapshot: a former leader, of term %d or earlier, "+
				"sent a snapshot from the later term %d: "+
				"this node accepts it only from the newer leader", term, s.term))
		}
		s.name = d.newName(s.index, s.term)
		s.receiver = archive.NewReceiver(d.fs, d.fs.PathJoin(d.dir, s.name), archive.Limits{Reserve: receiveReserve}, nil)
	}
	s.snaps.waitingSince.Store(0) // a slow disk here is not the sender's fault
	n, err := s.receiver.Write(p)
	s.size += int64(n)
	s.snaps.waitingSince.Store(int64(clock.Steady()))
	return n, err
}

// receiveReserve is how many bytes of the disk stay free when a state is received.
const receiveReserve = 64 << 20

// Cancel implements raft.SnapshotSink.
func (s *sink) Cancel() error {
	s.snaps.waitingSince.Store(0)
	if s.receiver != nil {
		s.receiver.Abort()
	}
	return nil
}

// Close implements raft.SnapshotSink. It may be called again, as Raft does.
func (s *sink) Close() error {
	s.snaps.waitingSince.Store(0)
	switch {
	case s.closed:
		return nil
	case s.receiver != nil:
		s.closed = true
		return s.take()
	}
	data, at := s.snaps.st.Configuration()
	if bytes.Equal(data, s.configuration) || at > s.index {
		return nil // the same, or the state has applied a newer one since
	}
	if err := s.snaps.st.SetConfiguration(s.configuration, s.at); err != nil {
		return fmt.Errorf("cannot persist the Raft configuration: %w", err)
	}
	return s.snaps.st.Flush()
}

// take completes a received state: its files are whole and synced. Raft puts it in force later (install).
func (s *sink) take() error {
	h, err := s.receiver.Finish()
	if err != nil {
		return err
	}
	d := s.snaps.dir
	if h.Index != s.index || h.Term != s.term {
		return errors.Join(fmt.Errorf("the received snapshot is at index %d of term %d, "+
			"but the sender announced index %d of term %d, so it was discarded",
			h.Index, h.Term, s.index, s.term),
			d.fs.RemoveAll(d.fs.PathJoin(d.dir, s.name)))
	}
	s.snaps.mu.Lock()
	defer s.snaps.mu.Unlock()
	if s.snaps.received == nil {
		s.snaps.received = make(map[string]receivedState)
	}
	s.snaps.received[s.id] = receivedState{
		name: s.name, meta: *metaOf(s.id, s.index, s.term, s.configuration, s.at, s.size),
		Reader: bytes.NewReader(nil), Closer: io.NopCloser(nil),
	}
	return nil
}
