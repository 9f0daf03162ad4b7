package cluster

import (
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

func TestSplitBatchIsWrittenAboutOnce(t *testing.T) {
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
		t.Errorf("Bolt wrote %.2f times the commands' bytes: expected 1 to 1.25", times)
	}
}
