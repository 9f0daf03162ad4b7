package resolver

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/repair"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// After a restore has lost a proved change to a record, the code in this file rejects the record until the right party has signed
// the change again. Package repair implements the rule. The rule needs a summary of the record, called its mark, which is stored
// in Counts next to the record's count. The mark is a separate value, because earlier releases reject a count value with extra
// bytes.
//
// A mark is written before its count, so a crash cannot leave a count without a mark.

// Mark returns a summary of the changes that this resolver has proved for a result's record. Pass the summary as Query.Since to
// detect whether a restore has lost any of them. It has at most 200 bytes, and may be stored. The error is an *Error of kind
// CacheFailed.
func (r *Resolver) Mark(lookupResult *Result) ([]byte, error) {
	country, _ := proof.SplitOrigin(lookupResult.Proof.Origin)
	s := r.store.forCountry(country, nil)
	k := merkle.RecordKey(string(lookupResult.ID))
	known, err := s.count(k)
	if err != nil {
		return nil, err
	}

	marks, err := s.marks(k, known)
	if err != nil {
		return nil, err
	}
	return sinceOf(country, marks[len(marks)-1]), nil
}

// sinceOf encodes a mark as a Query.Since. The mark applies only while the record is in the given country.
func sinceOf(country registry.Country, mark repair.Mark) []byte {
	return append([]byte(country+" "), mark.Bytes()...)
}

// checkSince returns a Lost error if the proved record lacks a change that the caller's mark (Query.Since) covers.
func (l *lookup) checkSince(id registry.ID, a *proof.Answer, since []byte) error {
	raw, here := bytes.CutPrefix(since, []byte(l.country+" "))
	if !here {
		return nil
	}
	mark, err := repair.ParseMark(raw)
	if err != nil {
		return errorf(CacheFailed, "Query.Since: %v", err)
	}

	if !rollback.RepairMarkApplies(mark, a.Epoch) {
		return nil
	}
	return lostError(id, mark.RepairsNeededFor(a.Record(id)))
}

// lostError returns the error for a record that lost a change in a restore. It returns nil if nothing needs to be
// signed again.
func lostError(id registry.ID, needs repair.NeededRepairs) error {
	if needs.IsEmpty() {
		return nil
	}
	e := errorf(Unverifiable, "a change of %s was proved, and the registry has lost it in a restore: %s", id, needs)
	e.Lost = true
	return e
}

func isLost(err error) bool { return err != nil && classify(err).Lost }

// The method needs returns the changes to a record that must be signed again after a restore. The parameter "known" is the
// record's entry count as stored before the restore.
func (s countryStore) needs(record *proof.Subject, known rollback.HighWaterMark) (all repair.NeededRepairs, _ error) {
	marks, err := s.marks(record.Key, known)
	if err != nil {
		return all, err
	}
	abroad, err := s.markAtHome(record)
	if err != nil {
		return all, err
	}
	return rollback.OutstandingRepairs(record, marks, abroad), nil
}

// markAtHome returns the mark that is stored for the passport's last proved country. If that country is s.country, markAtHome
// returns the zero mark.
func (s countryStore) markAtHome(record *proof.Subject) (none repair.Mark, _ error) {
	if record.History() == nil {
		return none, nil
	}
	key := keyOf(string(record.History().Lineage().ID))
	home, err := s.Get(Homes, key)
	if err != nil || home == nil || registry.Country(home) == s.country {
		return none, cacheError(Homes, key, err)
	}

	s.country = registry.Country(home)
	marks, err := s.marks(record.Key, rollback.HighWaterMark{})
	if err != nil {
		return none, err
	}
	abroad, _ := marks[0].ForDestinationCountry()
	return abroad, nil
}

// The method marks returns the record's stored repair.Mark, if any. The parameter "known" is the stored entry count. If the count
// is newer than the stored mark, the result also includes a mark derived from the count.
func (s countryStore) marks(k merkle.Key, known rollback.HighWaterMark) ([]repair.Mark, error) {
	key := s.markKey(k)
	raw, err := s.Get(Counts, key)
	if err != nil || raw == nil {
		return rollback.RequiredRepairMarks(nil, known), cacheError(Counts, key, err)
	}

	stored, err := parseMark(raw)
	return rollback.RequiredRepairMarks(&stored, known), cacheError(Counts, key, err)
}

// saveMark stores the repair.Mark of a proved record. The parameter "changed" is true if the record's stored count is about to
// change too.
func (s countryStore) saveMark(record *proof.Subject, c proof.Checkpoint, changed bool) error {
	if !rollback.MustStoreRepairMark(record) {
		return nil
	}

	key := s.markKey(record.Key)
	mark := repair.MarkOf(record, c)
	if changed {
		return s.raiseMark(key, mark)
	}

	// The record is unchanged, but its stored mark may be missing or outdated: an earlier release may have proved the record, or
	// a recovery window may have ended. Ignore errors, so that the record resolves even when the disk is full.
	if old, _ := s.Get(Counts, key); !bytes.Equal(old, mark.Bytes()) {
		_ = s.raiseMark(key, mark)
	}
	return nil
}

// raiseMark stores a mark, unless a concurrent call has stored a later one.
func (s countryStore) raiseMark(key Key, mark repair.Mark) error {
	var unreadable error
	err := s.Update(Counts, key, func(old []byte) []byte {
		var stored repair.Mark
		if old != nil {
			stored, unreadable = parseMark(old)
		}
		if unreadable != nil || mark.Before(stored) {
			return old
		}
		return mark.Bytes()
	})
	return cacheError(Counts, key, cmp.Or(err, unreadable))
}

func parseMark(raw []byte) (repair.Mark, error) {
	mark, err := repair.ParseMark(raw)
	if errors.Is(err, repair.ErrDamagedMark) {
		err = errDamaged
	}
	return mark, err
}

func (s countryStore) markKey(record merkle.Key) Key {
	return sha256.Sum256(append(record[:], s.country+"\nmark"...))
}
