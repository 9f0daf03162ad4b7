package cluster

import (
	"crypto/rand"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// This file divides a batch of commands into Raft entries.
//
// The Raft log is a Bolt file. Each append rewrites the last leaf of Bolt's B+tree. Bolt never splits a leaf of up to four keys,
// however large the leaf is. If each batch were one entry, that entry would stay in the last leaf, and be written four or five
// times. To avoid that, the last four commands of a large batch each get an entry of their own. Only these small entries stay in
// the last leaf, and the rest of the batch is written once.
const (
	tailEntries = 4
	// minSplitBatch is the smallest number of commands for which a batch is split. Splitting a smaller batch costs more than it
	// saves.
	minSplitBatch = 16
)

// proposedEntry is a Raft entry with the proposals whose commands it holds.
type proposedEntry struct {
	proposals []proposal
	data      []byte
	future    raft.ApplyFuture
}

// splitBatch divides a batch into groups, one per Raft entry, preserving the order.
func splitBatch(batch []proposal) [][]proposal {
	if len(batch) < minSplitBatch {
		return [][]proposal{batch}
	}

	tail := len(batch) - tailEntries
	parts := [][]proposal{batch[:tail]}
	for i := tail; i < len(batch); i++ {
		parts = append(parts, batch[i:i+1])
	}
	return parts
}

// encodeEntries returns the entries of a batch, ready to be proposed.
func encodeEntries(store *state.Store, now registry.Millis, batch []proposal) ([]*proposedEntry, error) {
	var entries []*proposedEntry
	for _, part := range splitBatch(batch) {
		content := state.Batch{Time: now, Commands: make([]state.Command, len(part))}
		for i := range part {
			content.Commands[i] = part[i].command
		}
		_, _ = rand.Read(content.Seed[:]) // never fails

		data, err := store.EncodeAndCacheBatch(&content)
		if err != nil {
			return nil, fmt.Errorf("cannot encode a batch of %d commands: %w", len(part), err)
		}
		entries = append(entries, &proposedEntry{proposals: part, data: data})
	}
	return entries, nil
}

// deliverResults sends each submitter the result of its command. The entry's future must have ended without an error.
func (e *proposedEntry) deliverResults() {
	results, ok := e.future.Response().([]state.Result)
	if !ok || len(results) != len(e.proposals) {
		failAll(e.proposals, outcomeUnknownBecause(lifecycle.ErrStopped))
		return
	}

	for i, pr := range e.proposals {
		pr.outcome <- outcome{result: results[i], err: results[i].Err}
	}
}
