package faulty

import (
	"bytes"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/raftlog"
)

// corruptSignatures makes a leader corrupt the signature of a chosen operation, and append the result to its Raft log. The file
// at path holds a mode, a space and the operation's text. There are two modes:
//
//   - With "forge", only the stored copy is corrupted. The leader still applies the operation, as if it skipped signature checks.
//   - With "damage", the leader's in-memory entry is corrupted too, after it was encoded.
func corruptSignatures(path string) func(*cluster.Config) {
	return func(c *cluster.Config) {
		c.StartRaft = func(conf *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore,
			trans raft.Transport) (*raft.Raft, error) {
			// Omit the usual entry cache, so that followers receive the corrupted entries from the Raft log.
			return raft.NewRaft(conf, machine, corruptingLog{log.(*raftlog.GuardedLog), path}, stable, snaps, trans)
		}
	}
}

type corruptingLog struct {
	*raftlog.GuardedLog
	path string
}

func (l corruptingLog) StoreLogs(entries []*raft.Log) error {
	order, _ := os.ReadFile(l.path) // a missing file disables the corruption
	mode, operation, found := strings.Cut(strings.TrimSpace(string(order)), " ")

	entries = slices.Clone(entries)
	for i, entry := range entries {
		start := bytes.Index(entry.Data, []byte(operation))
		if !found || start < 0 {
			continue
		}

		logged := *entry
		if mode == "forge" {
			logged.Data = bytes.Clone(entry.Data)
		}
		inSignature := start + strings.LastIndexByte(operation, '.') + 10
		if logged.Data[inSignature] == 'A' {
			logged.Data[inSignature] = 'B'
		} else {
			logged.Data[inSignature] = 'A'
		}
		entries[i] = &logged
	}
	return l.GuardedLog.StoreLogs(entries)
}
