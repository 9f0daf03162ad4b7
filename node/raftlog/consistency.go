package raftlog

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
)

// CheckMatchesState is the startup check that the Raft log and the state database belong together. durableIndex is the index of
// the last entry that is durably applied to the state, and durableTerm is that entry's term. CheckMatchesState returns an error
// if
//
//   - the log begins later than the entry after durableIndex: the entries in between are lost;
//   - the state has a higher term than the log's stable store: the log file, which also holds the node's vote, was lost or rolled
//     back;
//   - the log's entry at durableIndex has a different term: log and state come from different histories;
//   - an entry that Raft must replay (one after durableIndex) is missing or corrupt.
func (l *Log) CheckMatchesState(durableIndex, durableTerm uint64) error {
	first, last, err := l.FirstAndLastIndex()
	if err != nil {
		return err
	}
	if first > durableIndex+1 {
		return fmt.Errorf("the Raft log begins at %d but the state database has applied entries only up to %d, "+
			"so the entries between are lost on this node (expected the Raft log to begin at %d or before): %s",
			first, durableIndex, durableIndex+1, boltlog.ResetAdvice)
	}

	current, err := l.GetUint64(CurrentTermStoreKey)
	if err != nil && !errors.Is(err, boltlog.ErrKeyNotFound) {
		return err
	}
	if current < durableTerm {
		return fmt.Errorf("the Raft log's file was lost or is an older copy (the state database has reached term %d, "+
			"but the Raft log only term %d): %s", durableTerm, current, boltlog.ResetAdvice)
	}

	var entry raft.Log
	if first > 0 && first <= durableIndex && durableIndex <= last {
		if err := l.GetLog(durableIndex, &entry); err != nil {
			return fmt.Errorf("cannot read entry %d of the Raft log, the last one applied to the state: %w", durableIndex, err)
		}
		if entry.Term != durableTerm {
			return fmt.Errorf("entry %d has term %d in the Raft log and %d in the state: they come from different histories: %s",
				durableIndex, entry.Term, durableTerm, boltlog.ResetAdvice)
		}
	}

	for index := durableIndex + 1; index <= last; index++ {
		if err := l.GetLog(index, &entry); err != nil {
			return fmt.Errorf("cannot read the Raft log entries that the state needs, from entry %d on: %w", durableIndex+1, err)
		}
	}
	return nil
}

// AlignWithSnapshot aligns the log with an installed snapshot, whose last entry has the given index and term. It must run before
// Raft uses the log.
//
// All entries in a snapshot are committed, so the log is deleted up to index. Later entries stay if they belong to the same
// history. If the log's entry at index has a different term, that entry and all later ones conflict with what was committed, and
// are deleted too. If these stale entries stayed, Raft would compare the leader's appends with them, and would reject the appends
// forever.
func (l *Log) AlignWithSnapshot(index, term uint64) error {
	first, last, err := l.FirstAndLastIndex()
	if err != nil {
		return err
	}

	upTo := min(index, last)
	if first <= index && index <= last {
		var entry raft.Log
		err := l.GetLog(index, &entry)
		switch {
		case errors.Is(err, raft.ErrLogNotFound): // index falls into a gap of the log
		case err != nil:
			return err
		case entry.Term != term:
			if err := l.deleteTail(index, last); err != nil {
				return fmt.Errorf("cannot delete the Raft log entries that the installed snapshot replaces, from %d: %w",
					index, err)
			}
		}
	}

	if last > 0 && first <= upTo {
		if err := l.deletePrefix(first, upTo); err != nil {
			return fmt.Errorf("cannot delete the Raft log entries that the installed snapshot includes, up to %d: %w", upTo, err)
		}
	}
	return l.measure()
}

// deleteTail deletes the entries in the given inclusive range, in batches from the end. The range's first entry is the one that
// conflicts with the snapshot, and is deleted last. If the node crashes before that, the next start finds the conflict again and
// finishes the deletion.
func (l *Log) deleteTail(from, last uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for last >= from {
		batchStart := from + (last-from)/deleteBatch*deleteBatch // the start of the highest remaining batch
		if err := l.file.DeleteRange(batchStart, last); err != nil {
			return err
		}
		last = batchStart - 1
	}
	return nil
}

// deletePrefix deletes the entries in the given inclusive range, in batches. It skips gaps, which can span millions of indexes
// after a snapshot was installed.
func (l *Log) deletePrefix(from, to uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		first, err := l.file.FirstIndex()
		if err != nil {
			return err
		}
		from = max(from, first)
		if first == 0 || from > to { // the log is empty, or begins after the range
			return nil
		}

		upTo := min(from+deleteBatch-1, to)
		if err := l.file.DeleteRange(from, upTo); err != nil {
			return err
		}
		from = upTo + 1
	}
}
