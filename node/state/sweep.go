package state

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// This file runs scheduled tasks, such as dropping an expired disclosure or purging an erased record. A task is a row in
// spaceDue, keyed by the registry time after which it is due. Whenever a Raft entry is applied, a bounded amount of the due work
// is done. This is called the sweep. All nodes thus do the same work at the same index.
//
// Registry time is the leader's clock, as recorded in each Raft entry. When a strand is removed from a record, its disclosure is
// kept until the removal can no longer be undone. To scrub a key is to queue its old values to be wiped from the files.

// maxSweep is the sweep's budget: how many rows one Raft entry may process, in addition to its commands.
const maxSweep = 256

// preservesAcceptances reports whether the cluster version is at least 2.
//
// This matters when an expired disclosure is sent again before the sweep has dropped it. From cluster version 2 on, the strand
// then keeps its provider's acceptances. At cluster version 1 it loses them, and their numbering starts again.
func (a *applier) preservesAcceptances() bool { return a.counters.ClusterVersion >= 2 }

// erase replaces a record with a tombstone, and schedules the purge of the record's other rows. The purge usually runs at the end
// of the same Raft entry.
func (a *applier) erase(before, tombstone *record) error {
	if err := a.removeSalt(before.Op.Position); err != nil {
		return err
	}
	a.queueScrub(before.ref.key())
	if err := a.schedule(0, purgeErased, before.ref); err != nil { // time 0 is always due
		return err
	}
	return a.w.setRow(tombstone.ref.key(), &tombstone.recordRow)
}

// The method schedule adds a task of the given kind for a record. The task becomes due once registry time is later than t.
func (a *applier) schedule(t registry.Millis, what byte, of ref) error {
	a.w.due(t)
	return a.w.set(dueKey(t, what, of, nil), []byte{})
}

// removeSalt removes the salt from a log entry. The entry stays public, and contains a salted hash of a signed object. Without
// the salt, nobody can test a guessed object against that hash.
func (a *applier) removeSalt(position uint64) error {
	key := logEntryKey(position)
	var row logEntryRow
	_, err := a.w.view(key, func(v []byte) (err error) {
		row, err = decodeLogEntry(position, v)
		return err
	})
	if err != nil || row.entry.Salt == nil {
		return err
	}

	row.entry.Salt = nil
	a.queueScrub(key)
	return a.w.set(key, row.encode())
}

// sweep runs the tasks that are due at the entry's time, until the budget is used up. The rest waits for later entries.
func (a *applier) sweep() error {
	for a.budget > 0 && a.w.firstDue < a.now {
		keys, err := a.w.dueBefore(a.now, a.budget)
		if err != nil {
			return err
		}
		if len(keys) == 0 {
			break
		}

		for _, key := range keys {
			if a.budget <= 0 {
				return nil
			}
			done, err := a.runTask(key, a.budget)
			if err != nil {
				return err
			}
			a.budget -= done
		}
	}
	return nil
}

// runTask runs the task with this key. It returns the budget used, which is at least 1.
func (a *applier) runTask(key []byte, budget int) (int, error) {
	until, what, ref, strand, ok := dueParts(key)
	switch {
	case !ok:
		return 0, fmt.Errorf("the database's list of scheduled tasks has the unknown row %x", key)
	case what == purgeErased:
		n, _, err := a.purge(key, ref, erasedSpaces(), budget)
		return n, err
	case what == purgeAway:
		return a.purgeAway(key, ref, budget)
	case what == closeMoved:
		return 1, a.closeIfFinal(key, ref)
	case what == refoldNames:
		return a.refold(key, ref, budget)
	}
	return a.dropExpired(key, ref, registry.DigestOf([32]byte(strand)), until)
}

// dropExpired runs the task that deletes an expired disclosure, and returns the budget used. It takes the task's key (due), and
// the expiry time for which the task was scheduled (until).
func (a *applier) dropExpired(due []byte, ref ref, digest registry.Digest, until registry.Millis) (int, error) {
	kept, err := loadKept(a.w, ref, digest)
	if err != nil {
		return 0, err
	}
	if err := a.w.del(due); err != nil {
		return 1, err
	}
	if kept == nil || kept.Until != until {
		return 1, nil // the disclosure is gone, or its expiry has changed since the task was scheduled
	}

	rec, err := loadRecord(a.w, ref.id())
	if err != nil {
		return 1, err
	}
	if rec == nil || rec.lineage.Status == registry.Erased {
		return 1, nil // the record's purge task removes the disclosure
	}

	if err := a.unkeep(ref, digest, until); err != nil {
		return 1, err
	}
	rec.Kept--
	if kept.Strand.public() { // cached views of old versions may show the strand
		a.markChanged(ref)
	}
	if err := a.drop(ref, digest, &kept.Strand); err != nil {
		return 1, err
	}
	return 1, a.w.setRow(ref.key(), &rec.recordRow)
}

// purge deletes a record's rows from the given key spaces, as far as the budget allows, and returns the budget used. Once no rows
// remain, it also deletes the purge task, whose key is passed as due, and reports that it is done.
func (a *applier) purge(due []byte, r ref, spaces []byte, budget int) (n int, done bool, _ error) {
	for _, space := range spaces {
		keys, err := a.w.keysWithPrefix(r.keyIn(space), budget-n)
		if err != nil {
			return n, false, err
		}
		for _, key := range keys {
			if err := a.purgeRow(r, key); err != nil {
				return n, false, err
			}
			n++
		}
		if n >= budget {
			return n, false, nil // more rows may remain, so keep the task
		}
	}
	return n + 1, true, a.w.del(due)
}

// purgeRow deletes one row of a record and queues it for scrubbing.
func (a *applier) purgeRow(r ref, key []byte) error {
	if err := a.purgeDependents(r, key); err != nil {
		return err
	}
	a.queueScrub(key)
	return a.w.del(key)
}

// purgeDependents removes the data that belongs to a row but is stored under other keys.
func (a *applier) purgeDependents(r ref, key []byte) error {
	switch key[0] {
	case spaceStrand, spaceVersion, spaceSalt, spaceMove:
		return nil

	case spaceOperation:
		var row operationRow
		if _, err := a.w.view(key, func(v []byte) error { return decodeRow(v, &row) }); err != nil {
			return err
		}
		return a.removeSalt(row.Position)

	case spaceDisclosure:
		var row keptRow
		if _, err := a.w.view(key, func(v []byte) error { return decodeRow(v, &row) }); err != nil {
			return err
		}
		return a.w.del(dueKey(row.Until, dropDisclosure, r, key[1+len(r):]))

	default: // a statement
		var row statementRow
		if _, err := a.w.view(key, func(v []byte) error { return decodeRow(v, &row) }); err != nil {
			return err
		}
		if err := a.removeSalt(row.Position); err != nil {
			return err
		}
		known := statementKey(registry.OpID(row.Message.message().Name()))
		a.queueScrub(known)
		return a.w.del(known)
	}
}

// The method due notes that a task has been scheduled for time t, so that firstDue remains a lower bound for all tasks.
func (w *writer) due(t registry.Millis) { w.firstDue = min(w.firstDue, t) }

// dueBefore returns the keys of up to limit tasks that are due at the given time, in order. It also updates firstDue.
func (w *writer) dueBefore(now registry.Millis, limit int) ([][]byte, error) {
	keys, err := w.keysWithPrefix([]byte{spaceDue}, limit)
	if err != nil {
		return nil, err
	}

	w.firstDue = noneDue
	if len(keys) > 0 {
		w.firstDue, _, _, _, _ = dueParts(keys[0])
	}
	for i, k := range keys {
		if t, _, _, _, _ := dueParts(k); t >= now {
			return keys[:i], nil
		}
	}
	return keys, nil
}

// dueChanged reports whether firstDue may have changed since the last commit.
func (w *writer) dueChanged() bool { return len(w.rows[spaceDue]) > 0 }

// firstDue returns the time of the earliest committed task, or noneDue.
func firstDue(r pebble.Reader) (registry.Millis, error) {
	prefix := []byte{spaceDue}
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return 0, fmt.Errorf("cannot read the scheduled tasks: %w", err)
	}
	defer it.Close()

	if !it.First() {
		return noneDue, pebbledisk.WrapFileError(it.Error())
	}
	t, _, _, _, ok := dueParts(bytes.Clone(it.Key()))
	if !ok {
		return 0, fmt.Errorf("cannot read the scheduled tasks: the database row %x has an unknown format", it.Key())
	}
	return t, nil
}
