package cluster

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"iter"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// WriteChangeFile writes a change file (node/archive) to w. The file holds the applied Raft entries that follow afterIndex. The
// argument termAtIndex is the Raft term at afterIndex, or 0 if the caller does not know the term. If afterIndex is 0, the file has no
// entries, and only reports this node's applied index.
//
// WriteChangeFile neither reads nor flushes the state's rows, and does not block compaction of the Raft log. If the node cannot
// confirm that it is up to date, it writes the entries that it has, and marks the file as stale.
//
// If WriteChangeFile rejects the request, it does so before writing anything. The error's kind is NotFound if the Raft log does
// not continue from the given index and term. The caller then needs a full backup.
func (c *Cluster) WriteChangeFile(ctx context.Context, w io.Writer, afterIndex, termAtIndex uint64) error {
	if err := c.backupCheck.allowBackup(); err != nil {
		return err
	}
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return err
	}
	defer release()

	upToDate := afterIndex > 0 && c.confirmUpToDate(ctx, true) == nil
	h, err := c.changesHeader()
	if err != nil {
		return err
	}
	h.Stale = !upToDate

	if afterIndex > 0 {
		h.After = afterIndex
		if err := c.checkLogContinues(ctx, h, termAtIndex); err != nil {
			return err
		}
	}
	return archive.WriteChangeFile(w, h, c.appliedEntries(ctx, h.After, h.Index))
}

// changesHeader returns the header of a file without entries, at the applied index.
func (c *Cluster) changesHeader() (h archive.ChangeFileHeader, _ error) {
	st := c.data.State
	if err := c.checkHasData(); err != nil {
		return h, err
	}
	if len(st.Timelines()) == 0 {
		return h, registry.Errorf(registry.Conflict, "the changes of a registry at cluster version 1 cannot be backed up: "+
			"run dcann cluster upgrade")
	}

	// After a restore or recovery, reject the request until the new timeline has begun. Otherwise new entries would be mistaken
	// for the old timeline's entries at the same indexes.
	_, _, diverged, err := c.data.DivergencePoint()
	if err != nil {
		return h, err
	}
	if diverged {
		return h, cause.NoLeader.Attach(
			peerrpc.Unavailablef("the registry has had no leader since its restore or recovery: wait until it is ready"))
	}

	for {
		index, term := st.AppliedIndexAndTerm()
		timeline := st.Timelines().Current()
		hashed, hash := st.StateHash()
		if hashed != index { // an entry was applied between the calls
			continue
		}

		return archive.ChangeFileHeader{
			Country: string(st.Policy().Country), Node: c.cfg.Name, Version: c.cfg.Version,
			Timeline: hex.EncodeToString(timeline.Name[:]),
			After:    index, Index: index, Term: term, StateHash: hex.EncodeToString(hash[:]),
			Created: time.Now().UTC(),
		}, nil
	}
}

// checkLogContinues checks that the Raft log holds all entries in h's range. It also checks that the entry at h.After has the
// given term, unless that term is 0 or the entry cannot be read.
func (c *Cluster) checkLogContinues(ctx context.Context, h archive.ChangeFileHeader, term uint64) error {
	if h.After > h.Index && h.Stale {
		return peerrpc.Unavailablef("this node has applied the entries up to %d, and the backups reach %d: wait until it has caught up",
			h.Index, h.After)
	}
	if h.After > h.Index {
		return registry.Errorf(registry.Conflict, "the backups reach Raft entry %d, but the registry ends at %d: "+
			"it was put back to older files, and has lost writes. Stop it, and restore it with dcann restore", h.After, h.Index)
	}

	var previous raft.Log
	if err := c.data.Log.GetLog(h.After, &previous); err == nil && term != 0 && previous.Term != term {
		return registry.Errorf(registry.NotFound, "entry %d of the Raft log differs from the one that was backed up: "+
			"the registry was put back to older files", h.After)
	}

	for _, err := range c.appliedEntries(ctx, h.After, h.Index) {
		if errors.Is(err, raft.ErrLogNotFound) {
			return registry.Errorf(registry.NotFound, "the Raft log of node %s no longer has the entries after %d", h.Node, h.After)
		}
		if boltlog.IsDamageError(err) {
			return registry.Errorf(registry.NotFound, "%v", err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// appliedEntries yields the command and configuration entries with an index in (after, last]. It reads each entry in a separate
// transaction, so that a slow consumer does not block writes.
func (c *Cluster) appliedEntries(ctx context.Context, after, last uint64) iter.Seq2[state.Entry, error] {
	return func(yield func(state.Entry, error) bool) {
		for index := after + 1; index <= last; index++ {
			var l raft.Log
			err := c.data.Log.GetLog(index, &l)
			if err == nil {
				err = ctx.Err()
			}
			if err != nil {
				yield(state.Entry{}, err)
				return
			}

			if l.Type != raft.LogCommand && l.Type != raft.LogConfiguration {
				continue
			}
			entry := state.Entry{Index: l.Index, Term: l.Term, Data: l.Data, Configuration: l.Type == raft.LogConfiguration}
			if !yield(entry, nil) {
				return
			}
		}
	}
}
