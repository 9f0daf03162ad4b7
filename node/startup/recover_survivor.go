package startup

import (
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// SurvivorInfo describes the data of a node that is about to be recovered.
type SurvivorInfo struct {
	// Index and Term identify the last entry in the node's Raft log or state. A recovery keeps all entries up to and including
	// that one.
	Index, Term uint64

	// Country and Timelines are read from the state. After a crash the state is behind the Raft log, so the newest timeline can
	// be missing. Both are empty if the node crashed before it first flushed its state.
	Country   registry.Country
	Timelines state.Timelines

	Voter     bool // false for a read replica, and for a node that was still joining
	SignedLog bool // the registry has published a checkpoint, so its clients expect proofs
}

func (d *NodeStorage) survivor() (SurvivorInfo, error) {
	members, err := d.newestConfiguration()
	if err != nil {
		return SurvivorInfo{}, err
	}

	s := SurvivorInfo{Timelines: d.State.Timelines(), Voter: slices.Contains(VoterNames(members), d.node)}
	s.Index, s.Term = d.LastIndexAndTerm()
	if policy := d.State.Policy(); policy != nil {
		s.Country = policy.Country
	}
	s.SignedLog, err = d.hasCheckpoint()
	return s, err
}

// hasCheckpoint reports whether there is a signed checkpoint in the state, or in a Raft entry that is not applied yet.
func (d *NodeStorage) hasCheckpoint() (bool, error) {
	if log := d.State.Log(); log.CurrentPublication() != nil || len(log.EarlierTimelineCheckpoints()) > 0 {
		return true, nil
	}

	applied, _ := d.State.AppliedIndexAndTerm()
	last, _ := d.LastIndexAndTerm()
	for i := applied + 1; i <= last; i++ {
		var entry raft.Log
		if err := d.Log.GetLog(i, &entry); err != nil {
			return false, fmt.Errorf("entry %d of the Raft log: %w", i, err)
		}
		if entry.Type != raft.LogCommand {
			continue
		}

		batch, err := state.DecodeBatch(entry.Data)
		if err != nil {
			return false, fmt.Errorf("entry %d of the Raft log: %w", i, err)
		}
		if slices.ContainsFunc(batch.Commands, func(c state.Command) bool { return c.Type == state.CheckpointCommand }) {
			return true, nil
		}
	}
	return false, nil
}
