package state

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// This file reads the history of a record: all its signed operations, in order.
//
// A passport's operations list its strands (the parts of the holder's data) only as digests. The clear text of a strand, its
// disclosure, is stored separately. A history includes the disclosures of public strands, and must not reveal private strands. A
// recovery is an operation that undoes recent operations.

// HistoryEntry is one operation of a record's history.
type HistoryEntry struct {
	Operation     *registry.Operation // includes the disclosures of public strands that are still stored
	Seq, Position uint64
	Time          registry.Millis
	Undone        bool // a recovery has undone the operation

	// Move and Arrival are set only for an operation that transfers the passport to another country, once the passport has
	// arrived there.
	Move    registry.Move
	Arrival string // the signed arrival statement
}

// RecordHistory returns up to limit operations of a record, in order. If afterOpNumber is not nil, it skips the operations up to
// and including that number. The "more" result reports whether further operations follow. The error's kind is Misdirected,
// NotFound, or Gone for an erased record.
func (s *Store) RecordHistory(id registry.ID, afterOpNumber *uint64, limit int) (entries []HistoryEntry, more bool, err error) {
	snap := s.snapshot()
	defer snap.close()
	return s.readHistory(committed{snap.Snapshot}, id, afterOpNumber, limit)
}

func (s *Store) readHistory(r committed, id registry.ID, after *uint64, limit int) (entries []HistoryEntry, more bool,
	err error) {
	rec, err := loadRecord(r, id)
	if err != nil {
		return nil, false, err
	}
	if err := s.checkHome(id, rec); err != nil {
		return nil, false, err
	}
	switch {
	case rec == nil:
		return nil, false, notFound(id)
	case rec.lineage.Status == registry.Erased:
		return nil, false, registry.Errorf(registry.Gone, "%s was erased", id)
	}

	seq := uint64(0)
	if after != nil {
		if *after >= rec.lineage.Seq {
			return nil, false, nil
		}
		seq = *after + 1
	}

	strands, err := publicStrands(r, rec)
	if err != nil {
		return nil, false, err
	}
	for ; seq <= rec.lineage.Seq && len(entries) < limit; seq++ {
		e, err := historyEntry(r, rec, seq, strands)
		if err != nil {
			return nil, false, err
		}
		entries = append(entries, e)
	}
	return entries, seq <= rec.lineage.Seq, nil
}

// publicStrands returns all public strands of rec whose disclosures are stored. That includes the strands of earlier versions, if
// a recovery could restore those versions.
//
// publicStrands reads all disclosures in one scan. With a separate lookup for each digest, private strands would make the call
// slower, and so reveal their existence.
func publicStrands(r committed, rec *record) (map[registry.Digest]*strandRow, error) {
	strands := make(map[registry.Digest]*strandRow)
	for i := range rec.Strands {
		if s := &rec.Strands[i]; s.public() {
			strands[s.digest()] = s
		}
	}

	kept, err := keptStrands(r, rec)
	for _, row := range kept {
		if row.Strand.public() {
			strands[row.Strand.digest()] = &row.Strand
		}
	}
	return strands, err
}

// keptStrands returns the disclosures that only earlier versions of rec refer to. They are kept for a while, in case a recovery
// restores such a version. The result includes expired disclosures that have not been deleted yet.
func keptStrands(r committed, rec *record) (kept []*keptRow, err error) {
	prefix := rec.ref.keyIn(spaceDisclosure)
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return nil, fmt.Errorf("cannot read disclosures of %s: %w", rec.id, err)
	}

	for it.First(); it.Valid() && err == nil; it.Next() {
		row := new(keptRow)
		err = decodeRow(it.Value(), row)
		kept = append(kept, row)
	}
	if err := errors.Join(err, pebbledisk.WrapFileError(it.Close())); err != nil {
		return nil, fmt.Errorf("cannot read disclosures of %s: %w", rec.id, err)
	}
	return kept, nil
}

// historyEntry reads operation seq of rec, and attaches its disclosures, which it takes from the given map.
func historyEntry(r reader, rec *record, seq uint64, strands map[registry.Digest]*strandRow) (HistoryEntry, error) {
	row, err := operationAt(r, rec, seq)
	if err != nil {
		return HistoryEntry{}, err
	}
	op, err := row.operation()
	if err != nil {
		return HistoryEntry{}, fmt.Errorf("%s: %w", rec.id, err)
	}

	if op.Record != nil {
		for _, digest := range op.Record.Strands {
			if s := strands[digest]; s != nil {
				op.Disclosures = append(op.Disclosures, s.disclosure())
			}
		}
	}

	e := HistoryEntry{Operation: op, Seq: seq, Position: row.Position, Time: row.Time, Undone: row.Undone}
	n := slices.IndexFunc(rec.lineage.Moves, func(m registry.Move) bool { return m.Seq == seq && m.Arrived != 0 })
	if n >= 0 {
		var move moveRow
		move, err = loadMove(r, rec.ref, n)
		e.Move = rec.lineage.Moves[n]
		e.Arrival = move.Arrival
	}
	return e, err
}
