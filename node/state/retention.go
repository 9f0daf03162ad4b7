package state

import (
	"slices"

	"github.com/dcann/dcann/registry"
)

// This file decides how long disclosures are kept. A disclosure is the clear text of a strand; the signed record has only its
// digest.
//
// During the recovery window, the holder can undo an operation with a stronger key. This is called a recovery. It restores the
// version before the operation, called the operation's base. A disclosure must therefore be kept while either the current record
// or the base of an undoable operation refers to it.
//
// For example, with a window of three days, an update on Monday removes a strand. The strand's disclosure is kept until Thursday.
// If the bases of several undoable operations refer to a disclosure, the newest operation sets the expiry.
//
// Disclosures that only a base needs are stored in spaceDisclosure. For each of them, a task in spaceDue drops the disclosure at
// its expiry. A later policy with a longer window does not by itself change these times.

// The type retention computes when disclosures expire. A new one is created for each operation that is applied.
type retention struct {
	a       *applier
	before  *record                       // the record before the operation
	next    []registry.EffectiveOperation // the operations that are undoable once this operation is applied
	records map[uint64][]registry.Digest  // caches the strand digests of each operation's Base version, by seq
}

func (a *applier) newRetention(valid validatedOp) *retention {
	next := valid.Next()
	return &retention{
		a: a, before: valid.before, records: make(map[uint64][]registry.Digest),
		next: next.Undoable(a.now, a.pending.policy.Window()),
	}
}

// The method until returns the time at which disclosure d expires, or 0 if no undoable operation needs it.
func (ret *retention) until(d registry.Digest) (registry.Millis, error) {
	for _, s := range slices.Backward(ret.next) { // search from the newest operation, because the newest match expires last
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

// noLongerUndoable returns the operations that stop being undoable when the current operation is applied. There are three causes:
// a recovery has undone them, their window has ended, or the holder has since signed an operation with the strongest key. In the
// last case, a recovery would have to undo that newer operation too, and no key can overrule the strongest one.
func (ret *retention) noLongerUndoable() (ended []registry.EffectiveOperation) {
	before := ret.before.lineage
	for _, s := range before.Undoable(before.Updated, ret.a.pending.policy.Window()) {
		still := slices.ContainsFunc(ret.next, func(n registry.EffectiveOperation) bool { return n.Op == s.Op })
		if !still {
			ended = append(ended, s)
		}
	}
	return ended
}

// The method digests returns the strand digests of the record version seq.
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

// keepStrands keeps or drops each disclosure that the operation removes from the record.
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

// reviseKept recomputes the expiry of each disclosure that was kept for an operation that has just stopped being undoable.
//
// This can also extend an expiry. Suppose that recovery R undoes update U. R can itself be undone, and has the same base as U.
// The disclosures of that base are then kept until the window of R ends.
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

// reviseKeptOne recomputes the expiry of one kept disclosure, and drops it if no operation needs it any more.
func (a *applier) reviseKeptOne(ret *retention, next *record, digest registry.Digest) error {
	kept, err := loadKept(a.w, next.ref, digest)
	if err != nil || kept == nil {
		return err
	}
	if kept.Until < a.now && a.preservesAcceptances() {
		return nil // the disclosure has expired, and its scheduled task will remove it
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

// The method keep saves a disclosure that the current record does not refer to, and schedules its removal.
func (a *applier) keep(r ref, digest registry.Digest, row *keptRow) error {
	d := digest.Bytes()
	if err := a.w.setRow(r.disclosure(d), row); err != nil {
		return err
	}
	a.w.due(row.Until)
	return a.w.set(dueKey(row.Until, dropDisclosure, r, d[:]), []byte{})
}

// The method drop queues a deleted disclosure for the erasure scrub, which wipes its old bytes from the database files.
//
// It preserves the strand's acceptance state (Accepted). The provider's statements about a strand are numbered in the public log,
// and the numbering must continue if the disclosure is sent again.
func (a *applier) drop(r ref, digest registry.Digest, s *strandRow) error {
	d := digest.Bytes()
	a.queueScrub(r.disclosure(d))
	a.queueScrub(r.key())
	if s.Accepted == nil {
		return nil
	}
	return a.w.setRow(r.strand(d), s.Accepted)
}
