package fsm

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/registry/state"
)

// Snapshots is the snapshot store that Raft sees (DESIGN 9, rule 3). It keeps no copies of the state. It
// lists one synthetic snapshot, made of the index, term and configuration of the live state. So Raft starts
// where the state is, and replays only what the state has not made durable.
//
// It makes a checkpoint, and streams it, only when another node needs the whole state (rule 4). Safe for
// concurrent use.
type Snapshots struct {
	st   *state.Store
	dir  *Dir // nil if this node neither sends nor installs snapshots
	node Node

	mu       sync.Mutex
	received map[string]receivedState // by ID: snapshots that are complete on disk, but not yet active

	sent    atomic.Uint64 // snapshots made for other nodes
	sending atomic.Int64  // snapshots being sent

	// waitingSince is the clock.Steady time, in ns, since which this node has been waiting for the next bytes of a
	// snapshot. It is 0 if the node is not waiting.
	waitingSince atomic.Int64

	// keepLogUntil is the clock.Steady time, in ns, until which KeepLog stays true after the last snapshot was sent.
	keepLogUntil atomic.Int64
}

// afterSending is how long KeepLog stays true after a checkpoint was sent. In that time the other node opens
// the checkpoint and asks for the entries that follow.
const afterSending = 30 * time.Second

// KeepLog reports whether another node is about to need the log from the end of its checkpoint on. If the log
// were cut now, that node would need another checkpoint, and so on forever.
func (s *Snapshots) KeepLog() bool {
	until := s.keepLogUntil.Load()
	return s.sending.Load() > 0 || until != 0 && int64(clock.Steady()) < until
}

// Sent is how many checkpoints were made for other nodes.
func (s *Snapshots) Sent() uint64 { return s.sent.Load() }

// KeepLogFor makes KeepLog return true for d from now on.
func (s *Snapshots) KeepLogFor(d time.Duration) { s.keepLogUntil.Store(int64(clock.Steady() + d)) }

// receivedState is another node's state: unpacked, synced, and not in force yet.
type receivedState struct {
	name      string // of its directory
	meta      raft.SnapshotMeta
	io.Reader // empty, since the data are already on disk
	io.Closer // does nothing
}

// List implements raft.SnapshotStore.
func (s *Snapshots) List() ([]*raft.SnapshotMeta, error) {
	index, term := s.st.Applied()
	if index == 0 {
		return nil, nil
	}
	data, at := s.st.Configuration()
	if len(data) == 0 {
		return nil, fmt.Errorf("the state at index %d holds no Raft configuration: %s", index, boltlog.Wipe)
	}
	id := fmt.Sprintf("%d-%d", term, index)
	return []*raft.SnapshotMeta{metaOf(id, index, term, data, at, 0)}, nil
}

func metaOf(id string, index, term uint64, configuration []byte, at uint64, size int64) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: id, Index: index, Term: term,
		Configuration: raft.DecodeConfiguration(configuration), ConfigurationIndex: at, Size: size,
	}
}

// Open implements raft.SnapshotStore. If id is that of a received state, Raft opens it to put it in force.
// Otherwise Raft wants the state of this node for another one, and gets a checkpoint of it as it is now. That
// is newer than what List returned, which Raft allows.
func (s *Snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	r, ok := s.received[id]
	s.mu.Unlock()
	if ok {
		return &r.meta, r, nil
	}
	if s.dir == nil {
		return nil, nil, ErrNoDir
	}
	s.sending.Add(1)
	stream, err := OpenCheckpoint(s.st, s.dir, archive.Header{Kind: "checkpoint"}, nil)
	if err != nil {
		s.sending.Add(-1)
		return nil, nil, fmt.Errorf("cannot make a snapshot of the state for another node: %w", err)
	}
	s.sent.Add(1)
	h := stream.Header()
	meta := metaOf(id, h.Index, h.Term, h.Configuration, h.ConfigurationIndex, stream.Size())
	return meta, &sentCheckpoint{Checkpoint: stream, snaps: s}, nil
}

// Create implements raft.SnapshotStore. Raft writes another node's state to the sink. When this node takes a
// snapshot itself, nothing is written. Close then saves the configuration if the state does not know it,
// because Raft goes on to delete the log that holds it.
func (s *Snapshots) Create(_ raft.SnapshotVersion, index, term uint64, c raft.Configuration, at uint64,
	_ raft.Transport) (raft.SnapshotSink, error) {
	if applied, _ := s.st.Applied(); index > applied {
		s.waitingSince.Store(int64(clock.Steady())) // the sender may stall before its first byte
	}

	id := fmt.Sprintf("%d-%d-%d", term, index, time.Now().UnixNano())
	return &sink{snaps: s, id: id, index: index, term: term, configuration: raft.EncodeConfiguration(c), at: at}, nil
}

// stallAfter is how long this node waits for the next bytes of another node's state before it gives up.
// Raft's main loop receives the state, so this node neither votes nor leads meanwhile. If the sender hangs,
// the others wait for this node's vote.
//
// Only the wait for the sender counts. If this node's own disk is slow, receiving the state again does not
// help.
const stallAfter = 5 * time.Second

// SenderSilent reports whether another node's state is being received and nothing has come for longer than
// stallAfter. It reports each silence once.
//
// Deprecated: It misses a state that Raft refuses or cannot store. Watch the Reader of the raft.RPC instead.
func (s *Snapshots) SenderSilent() bool {
	if !s.stalledAt(clock.Steady()) {
		return false
	}
	s.waitingSince.Store(0)
	return true
}

func (s *Snapshots) stalledAt(now time.Duration) bool {
	last := s.waitingSince.Load()
	return last != 0 && int64(now)-last > int64(stallAfter)
}

// install puts a received state in force. r is what Open returned for it.
func (s *Snapshots) install(r io.ReadCloser) error {
	received, ok := r.(receivedState)
	if !ok || s.dir == nil {
		return ErrNoDir
	}
	err := s.dir.activate(received.name, received.meta.Index, received.meta.Term)
	if err != nil {
		s.mu.Lock()
		delete(s.received, received.meta.ID)
		s.mu.Unlock()
		_, discardErr := s.dir.discard(received.name)
		err = errors.Join(err, discardErr)
	}
	return err
}

var ErrNoDir = errors.New("this node cannot send or receive snapshots: its state was opened without a directory for state transfers")
