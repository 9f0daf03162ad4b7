package cluster

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// When splitBatch divides a batch into several Raft entries, Bolt may allocate at most 1.25 times the size of the commands to
// store them.
func TestSplitBatchHasLowWriteAmplification(t *testing.T) {
	const (
		batches      = 20
		commands     = 100
		commandBytes = 1600
	)

	store, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(t.TempDir(), "raft.db"), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	var index uint64
	for range batches {
		var entries []*raft.Log
		for _, part := range splitBatch(make([]proposal, commands)) {
			index++
			entries = append(entries, &raft.Log{Index: index, Data: make([]byte, len(part)*commandBytes)})
		}
		if err := store.StoreLogs(entries); err != nil {
			t.Fatal(err)
		}
	}

	stats := store.Stats()
	times := float64(stats.TxStats.GetPageAlloc()) / (batches * commands * commandBytes)
	if times < 1 || times > 1.25 {
		t.Errorf("Bolt wrote %.2f times the commands' bytes, want 1 to 1.25", times)
	}
}

// completedApply is a raft.ApplyFuture that has already completed.
type completedApply struct {
	raft.ApplyFuture
	results []state.Result
	err     error
}

func (f completedApply) Error() error  { return f.err }
func (f completedApply) Response() any { return f.results }

// If leadership is lost between the entries of one batch, each proposal gets the outcome of its own entry.
func TestEachEntryOfSplitBatchHasItsOwnOutcome(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		cases := []struct{ fromRaft, want error }{
			{nil, nil}, // committed
			{raft.ErrLeadershipLost, errOutcomeUnknown}, // the entry was appended, and the next leader may commit it
			{raft.ErrNotLeader, peerrpc.ErrNoLeader},    // never appended
		}

		outcomes := make([]chan outcome, len(cases))
		entries := make([]*proposedEntry, len(cases))
		for i, c := range cases {
			outcomes[i] = make(chan outcome, 1)
			entries[i] = &proposedEntry{
				proposals: []proposal{{outcome: outcomes[i]}},
				future:    completedApply{results: make([]state.Result, 1), err: c.fromRaft},
			}
		}

		p := start(t, t.TempDir(), nil).newProposer() // not started
		p.slots <- struct{}{}                         // a batch in flight holds one slot
		p.finish(entries)

		for i, c := range cases {
			if got := <-outcomes[i]; !errors.Is(got.err, c.want) {
				t.Errorf("entry %d ended with %v, want %v", i, got.err, c.want)
			}
		}

		if len(p.slots) != 0 {
			t.Error("the batch still holds its slot")
		}
	})
}
