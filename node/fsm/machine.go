package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/state"
)

// Node is the node that a StateMachine belongs to.
type Node interface {
	// Fail stops the node because of a fatal error. It does not block.
	Fail(why error)

	// Replaced stops the node because a snapshot from another node was installed. It does not block. The node stops once
	// Raft has acknowledged the snapshot to the sender.
	Replaced()

	// Term returns the node's current Raft term.
	Term() (uint64, error)
}

// StateMachine is the Raft FSM around the registry's state. Raft calls ApplyBatch, Apply, Snapshot and Restore from one
// goroutine. All other methods are safe for concurrent use.
type StateMachine struct {
	st      *state.Store
	node    Node
	applied appliedIndex
	snaps   *SnapshotStore

	failed    error        // once set, no more entries are applied
	unflushed atomic.Int64 // bytes of entries applied since the last Flush
	applying  atomic.Bool  // ApplyBatch is running
}

// New returns the FSM for the state store, which lives in stateDir. If stateDir is nil, the node can neither send nor install
// snapshots.
func New(store *state.Store, stateDir *Dir, node Node) *StateMachine {
	m := &StateMachine{st: store, node: node, snaps: &SnapshotStore{st: store, dir: stateDir, node: node}}
	index, _ := store.AppliedIndexAndTerm()
	m.applied.advance(index)
	return m
}

func (m *StateMachine) SnapshotStore() *SnapshotStore { return m.snaps }

// AppliedIndex returns the index of the last entry whose effects are visible in the state.
func (m *StateMachine) AppliedIndex() uint64 { return m.applied.load() }

// WaitUntilApplied returns nil once the entry at index is visible in the state. It returns ctx.Err() if ctx is done first, and
// ErrClosed if the quit channel is closed first.
func (m *StateMachine) WaitUntilApplied(ctx context.Context, quit <-chan struct{}, index uint64) error {
	return m.applied.wait(ctx, quit, index)
}

func (m *StateMachine) IsApplying() bool { return m.applying.Load() }

// ProgressMarker is an opaque, comparable value. It changes whenever entries are applied or a part of a snapshot is received.
type ProgressMarker struct {
	applied      uint64
	lastReceived int64
}

// ProgressMarker returns the current marker. Two equal results mean that the node has made no progress in between.
func (m *StateMachine) ProgressMarker() ProgressMarker {
	return ProgressMarker{m.applied.load(), m.snaps.waitingSince.Load()}
}

// IsWaitingForSnapshotData reports whether this node is waiting for the next bytes of a snapshot.
func (m *StateMachine) IsWaitingForSnapshotData() bool { return m.snaps.waitingSince.Load() != 0 }

// UnflushedBytes returns the approximate size of the entries applied since the last Flush.
func (m *StateMachine) UnflushedBytes() int64 { return m.unflushed.Load() }

// Flush makes the applied entries durable.
func (m *StateMachine) Flush() error {
	pending := m.unflushed.Load()
	if err := m.st.Flush(); err != nil {
		return err
	}
	m.unflushed.Add(-pending)
	return nil
}

// ApplyBatch implements raft.BatchingFSM. It applies the entries to the state store in one batch. The response for each entry is
// a []state.Result, or an error once this node's store has failed. The error does not mean that the entry was rejected: Raft has
// committed the entry, and the healthy nodes apply it.
func (m *StateMachine) ApplyBatch(logs []*raft.Log) []any {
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

// The method apply passes the entries to the store. An error is fatal: it stops the node, and all later calls return the same
// error.
func (m *StateMachine) apply(logs []*raft.Log) ([][]state.Result, error) {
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
func (m *StateMachine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot implements raft.FSM. Raft takes a snapshot so that it can truncate its log. The state is a database on disk, so
// nothing needs to be copied: flushing the state is enough.
func (m *StateMachine) Snapshot() (raft.FSMSnapshot, error) {
	if m.failed != nil {
		return nil, m.failed
	}
	index, _ := m.st.AppliedIndexAndTerm()
	return &flushSnapshot{st: m.st, index: index}, nil
}

// Restore implements raft.FSM. The snapshot store has already unpacked the received snapshot beside the current state, so r only
// identifies the snapshot. Restore durably records the snapshot as the state to open next. After that, the current state accepts
// no more entries. The node stops, so that it can be reopened on the new state.
func (m *StateMachine) Restore(r io.ReadCloser) error {
	err := m.snaps.install(unwrap(r))
	err = errors.Join(err, r.Close())
	if err != nil {
		return fmt.Errorf("cannot install another node's state: %w", err)
	}

	m.failed = ErrStateReplaced
	m.node.Replaced()
	return nil
}

// ErrStateReplaced is the error of a Cluster that has stopped because a snapshot was installed. The caller closes the Cluster and
// its Store, and immediately reopens both.
var ErrStateReplaced = errors.New("this node's state was replaced by another node's state")

// unwrap returns the reader that SnapshotStore.Open returned. Raft wraps that reader to count the bytes read.
func unwrap(r io.ReadCloser) io.ReadCloser {
	if w, ok := r.(raft.ReadCloserWrapper); ok {
		return w.WrappedReadCloser()
	}
	return r
}

// flushSnapshot is a raft.FSMSnapshot that writes no data. Persisting it only flushes the state.
type flushSnapshot struct {
	st    *state.Store
	index uint64
}

// Persist implements raft.FSMSnapshot. It returns nil only when everything applied up to the snapshot is durable, because Raft
// then truncates its log.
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
