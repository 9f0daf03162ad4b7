package raftlog

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
)

// CheckFits refuses a log and a state that do not belong together (DESIGN 9, rule 2). F..L are the log's
// entries. The state is durable up to index D, whose entry is of the given term. CheckFits refuses when
//
//   - F > D+1: the entries between are lost;
//   - the log's entry at D has another term than in the state: the two have different histories;
//   - the state has a higher term than the log's file knows: the file was lost or is an older copy, and the
//     node's vote is lost too;
//   - an entry after D, which must be applied again, is missing or damaged.
func (l *Log) CheckFits(durable, term uint64) error {
	first, last, err := l.Bounds()
	if err != nil {
		return err
	}
	if first > durable+1 {
		return fmt.Errorf("the Raft log begins at %d but the state database has applied entries only up to %d, "+
			"so the entries between are lost on this node (expected the log to begin at %d or before): %s",
			first, durable, durable+1, boltlog.Wipe)
	}

	current, err := l.GetUint64(KeyCurrentTerm)
	if err != nil && !errors.Is(err, boltlog.ErrNoValue) {
		return err
	}
	if current < term {
		return fmt.Errorf("the Raft log's file was lost or is an older copy (the state database has reached term %d, "+
			"but the log only term %d): %s", term, current, boltlog.Wipe)
	}
	var entry raft.Log
	if first > 0 && first <= durable && durable <= last {
		if err := l.GetLog(durable, &entry); err != nil {
			return fmt.Errorf("cannot read entry %d of the Raft log, the last one applied to the state: %w", durable, err)
		}
		if entry.Term != term {
			return fmt.Errorf("entry %d has term %d in the Raft log and %d in the state: they come from different histories: %s",
				durable, entry.Term, term, boltlog.Wipe)
		}
	}
	for index := durable + 1; index <= last; index++ {
		if err := l.GetLog(index, &entry); err != nil {
			return fmt.Errorf("cannot read the Raft log entries that the state needs, from entry %d on: %w", durable+1, err)
		}
	}
	return nil
}

// FitTo makes the log fit a state that was received from another node, as of index and term. It runs before
// Raft uses the log. All entries in the state are committed, so the log needs none up to the state's index.
// Later entries stay if they are of the same history. But if the log has an entry of another term at the
// state's index, this entry and all later ones contradict what was committed, and go too. Because of them,
// Raft would refuse every message for ever (DESIGN 9).
func (l *Log) FitTo(index, term uint64) error {
	first, last, err := l.Bounds()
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

// deleteTail deletes the end of the log, its last entries first. The entry at index from shows that all of
// them must go. It goes last, so that after a crash the next start finds it and deletes the rest.
func (l *Log) deleteTail(from, last uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for last >= from {
		first := from + (last-from)/deleteAtOnce*deleteAtOnce
		if err := l.file.DeleteRange(first, last); err != nil {
			return err
		}
		last = first - 1
	}
	return nil
}

// deletePrefix deletes what there is of the entries from one index to another. After a state was installed,
// the log may lack a million of them.
func (l *Log) deletePrefix(from, to uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		first, err := l.file.FirstIndex()
		if err != nil {
			return err
		}
		from = max(from, first)
		if first == 0 || from > to { // the log is empty or begins after to
			return nil
		}
		upTo := min(from+deleteAtOnce-1, to)
		if err := l.file.DeleteRange(from, upTo); err != nil {
			return err
		}
		from = upTo + 1
	}
}
