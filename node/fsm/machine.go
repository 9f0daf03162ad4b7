package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/registry/state"
)

// Node is the node that a Machine belongs to.
type Node interface {
	// Fail ends the node. It does not wait.
	Fail(why error)

	// Replaced ends the node, because another node's state was put in force. It does not wait. The node ends
	// when Raft has told the sender that the state is installed.
	Replaced()

	// Term is the newest Raft term that the node knows of.
	Term() (uint64, error)
}

// Machine is the state as Raft sees it. Raft calls ApplyBatch, Apply, Snapshot and Restore from one
// goroutine. All other methods are safe for concurrent use.
type Machine struct {
	st      *state.Store
	node    Node
	applied appliedIndex
	snaps   *Snapshots

	failed    error // once set, no more entries are applied
	unflushed atomic.Int64
	applying  atomic.Bool // ApplyBatch is running
}

// New returns the machine of a node with the state st. dir is the directory of the node's states. If dir is
// nil, the node can neither send its state nor install that of another node.
func New(st *state.Store, dir *Dir, node Node) *Machine {
	m := &Machine{st: st, node: node, snaps: &Snapshots{st: st, dir: dir, node: node}}
	index, _ := st.Applied()
	m.applied.advance(index)
	return m
}

// Snapshots is the snapshot store for Raft.
func (m *Machine) Snapshots() *Snapshots { return m.snaps }

// Applied is the index up to which the state shows all entries.
func (m *Machine) Applied() uint64 { return m.applied.load() }

// Wait returns nil when the state shows the entry at index, the error of ctx when ctx is done, and ErrClosed
// when quit is closed.
func (m *Machine) Wait(ctx context.Context, quit <-chan struct{}, index uint64) error {
	return m.applied.wait(ctx, quit, index)
}

// Applying reports whether entries are being applied.
func (m *Machine) Applying() bool { return m.applying.Load() }

// Progress changes whenever entries were applied or a part of another node's state has come.
type Progress struct {
	applied uint64
	heard   int64
}

// Progress returns how far this node has come.
func (m *Machine) Progress() Progress { return Progress{m.applied.load(), m.snaps.waitingSince.Load()} }

// Unflushed is about how many bytes of entries were applied since the last Flush.
func (m *Machine) Unflushed() int64 { return m.unflushed.Load() }

// Flush makes durable what is applied.
func (m *Machine) Flush() error {
	pending := m.unflushed.Load()
	if err := m.st.Flush(); err != nil {
		return err
	}
	m.unflushed.Add(-pending)
	return nil
}

// ApplyBatch implements raft.BatchingFSM. The entries become one batch of the store. The response to a
// command is a []state.Result. Once the store has failed it is an error: the entry is committed, and the
// nodes whose store works apply it.
func (m *Machine) ApplyBatch(logs []*raft.Log) []any {
	responses := make([]any, len(logs))
	results, err := m.apply(logs)
	for i := range logs {
		if err != nil {
			responses[i] = err
		} else {
			responses[i] = results[i]
		}
	}
	return responses
}

func (m *Machine) apply(logs []*raft.Log) ([][]state.Result, error) {
	if m.failed != nil {
		return nil, m.failed
	}
	m.applying.Store(true)
	defer m.applying.Store(false)
	entries := make([]state.Entry, len(logs))
	var size int64
	for i, l := range logs {
		entries[i] = state.Entry{Index: l.Index, Term: l.Term, Data: l.Data, Configuration: l.Type == raft.LogConfiguration}
		size += int64(len(l.Data))
	}
	results, err := m.st.ApplyBatch(entries)
	if err == nil && len(results) != len(logs) {
		err = fmt.Errorf("the state machine returned %d results for %d Raft entries: expected one for each (this is a bug in dcann)",
			len(results), len(logs))
	}
	if err != nil {
		m.failed = fmt.Errorf("cannot apply entries %d to %d: %w", logs[0].Index, logs[len(logs)-1].Index, err)
		m.node.Fail(m.failed)
		return nil, m.failed
	}
	m.unflushed.Add(size)
	m.applied.advance(logs[len(logs)-1].Index)
	return results, nil
}

// Apply implements raft.FSM.
func (m *Machine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot implements raft.FSM. It copies nothing: the state itself is the snapshot (DESIGN 9, rule 4).
func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	if m.failed != nil {
		return nil, m.failed
	}
	index, _ := m.st.Applied()
	return &flushSnapshot{st: m.st, index: index}, nil
}

// Restore implements raft.FSM. It durably puts the received state in force. Nothing is applied to the old
// state any more, and the node ends, to be opened again on the new one.
func (m *Machine) Restore(r io.ReadCloser) error {
	err := m.snaps.install(unwrap(r))
	err = errors.Join(err, r.Close())
	if err != nil {
		return fmt.Errorf("cannot install another node's state: %w", err)
	}
	m.failed = ErrReplaced
	m.node.Replaced()
	return nil
}

// ErrReplaced is the error of a Cluster that ended because another node's state was put in force. The caller
// closes it and its Store, and opens both again at once.
var ErrReplaced = errors.New("this node's state was replaced by another node's state")

// unwrap returns the reader that Snapshots.Open returned. Raft wraps it to count the bytes read.
func unwrap(r io.ReadCloser) io.ReadCloser {
	if w, ok := r.(raft.ReadCloserWrapper); ok {
		return w.WrappedReadCloser()
	}
	return r
}

// flushSnapshot is a snapshot that consists of making the state durable.
type flushSnapshot struct {
	st    *state.Store
	index uint64
}

// Persist implements raft.FSMSnapshot. When it returns nil, Raft truncates its log. So it returns nil only
// when everything applied up to the snapshot is durable (DESIGN 9, rule 2).
func (f *flushSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := f.st.Flush(); err != nil {
		return fmt.Errorf("cannot flush the state: %w", err)
	}
	durable, err := f.st.DurableIndex()
	if err != nil {
		return err
	}
	if durable < f.index {
		return fmt.Errorf("cannot save a snapshot: the state is on disk only up to Raft entry %d after a flush: expected %d",
			durable, f.index)
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (f *flushSnapshot) Release() {}
