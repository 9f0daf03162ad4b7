package state

import (
	"slices"

	"github.com/dcann/dcann/registry"
)

// The registry holds a disclosure while the record in force refers to it, or while an operation can be undone
// that would bring back a record that refers to it (DESIGN 5). Undoing an operation brings back its base. So
// a disclosure outside the record in force is held until the latest of
//
//	registry time of op + recovery window
//
// over all undoable operations op on the stack whose base contains its digest.
//
// These disclosures are in spaceDisclosure. Each has a row in spaceDue for the end of its time. A later
// policy with a longer window does not by itself change the times decided before.

// bases computes how long a disclosure is held after an operation. It reads the record of each base once.
type retention struct {
	a       *applier
	before  *record
	next    []registry.Standing // the undoable part of the stack after the operation
	records map[uint64][]registry.Digest
}

func (a *applier) newRetention(valid validatedOp) *retention {
	next := valid.Next()
	return &retention{
		a: a, before: valid.before, records: make(map[uint64][]registry.Digest),
		next: next.Undoable(a.now, a.pending.policy.Window()),
	}
}

// until returns the time until which d is held, or 0 if no undoable operation needs it.
func (ret *retention) until(d registry.Digest) (registry.Millis, error) {
	for _, s := range slices.Backward(ret.next) { // times rise, so the first hit is the latest
		digests, err := ret.digests(s.Base)
		if err != nil {
			return 0, err
		}
		if slices.Contains(digests, d) {
			return s.Time.Add(ret.a.pending.policy.Window()), nil
		}
	}
	return 0, nil
}

// over returns the operations that could be undone before this operation and no longer can: a recovery took
// them off, the window is over, or the first key of their base has signed above them.
func (ret *retention) noLongerUndoable() (ended []registry.Standing) {
	before := ret.before.lineage
	for _, s := range before.Undoable(before.Updated, ret.a.pending.policy.Window()) {
		still := slices.ContainsFunc(ret.next, func(n registry.Standing) bool { return n.Op == s.Op })
		if !still {
			ended = append(ended, s)
		}
	}
	return ended
}

func (ret *retention) digests(seq uint64) ([]registry.Digest, error) {
	if d, ok := ret.records[seq]; ok {
		return d, nil
	}
	r, err := recordAt(ret.a.w, ret.before, seq)
	if err != nil {
		return nil, err
	}
	ret.records[seq] = r.Strands
	return r.Strands, nil
}

// keepStrands decides what becomes of each disclosure of the previous record that the new record does not
// contain: keep it for a time, or drop it.
func (a *applier) keepStrands(valid validatedOp, next *record) error {
	ret := a.newRetention(valid)
	strands := valid.Operation().Record.Strands
	for i := range valid.before.Strands {
		s := &valid.before.Strands[i]
		digest := s.digest()
		if slices.Contains(strands, digest) {
			continue
		}
		until, err := ret.until(digest)
		if err != nil {
			return err
		}
		if until == 0 {
			err = a.drop(next.ref, digest, s)
		} else {
			next.Kept++
			err = a.keep(next.ref, digest, &keptRow{Strand: *s, Until: until})
		}
		if err != nil {
			return err
		}
	}
	if next.Kept == 0 {
		return nil
	}
	return a.reviseKept(ret, next)
}

// reviseKept decides again on disclosures that were kept for operations that can no longer be undone. Some get
// more time: when a recovery takes operations off, it can itself be undone, and that brings back the base of
// the first one.
func (a *applier) reviseKept(ret *retention, next *record) error {
	var affected []registry.Digest
	for _, s := range ret.noLongerUndoable() {
		digests, err := ret.digests(s.Base)
		if err != nil {
			return err
		}
		affected = append(affected, digests...)
	}
	slices.Sort(affected)
	for _, digest := range slices.Compact(affected) {
		if err := a.reviseKeptOne(ret, next, digest); err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) reviseKeptOne(ret *retention, next *record, digest registry.Digest) error {
	kept, err := loadKept(a.w, next.ref, digest)
	if err != nil || kept == nil {
		return err
	}
	if kept.Until < a.now && a.preservesAcceptances() {
		return nil // it has expired, and the sweep will remove it
	}
	until, err := ret.until(digest)
	if err != nil || until == kept.Until {
		return err
	}
	if err := a.unkeep(next.ref, digest, kept.Until); err != nil {
		return err
	}
	if until == 0 {
		next.Kept--
		return a.drop(next.ref, digest, &kept.Strand)
	}
	kept.Until = until
	return a.keep(next.ref, digest, kept)
}

// keep writes the rows of a disclosure that is not in the record in force.
func (a *applier) keep(r ref, digest registry.Digest, row *keptRow) error {
	d := digest.Bytes()
	if err := a.w.setRow(r.disclosure(d), row); err != nil {
		return err
	}
	a.w.due(row.Until)
	return a.w.set(dueKey(row.Until, dropDisclosure, r, d[:]), []byte{})
}

// drop makes a disclosure that no row contains any more leave the files too. It keeps the state of the
// strand's acceptance. The log has that state too, and continues its count if the disclosure is sent again.
func (a *applier) drop(r ref, digest registry.Digest, s *strandRow) error {
	d := digest.Bytes()
	a.w.scrub(r.disclosure(d))
	a.w.scrub(r.key())
	if s.Accepted == nil {
		return nil
	}
	return a.w.setRow(r.strand(d), s.Accepted)
}
