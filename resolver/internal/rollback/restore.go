package rollback

import (
	"cmp"

	"github.com/dcann/dcann/internal/core/protocols/repair"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Kind says what a subject is.
type Kind int

// The kinds.
const (
	Unnamed     Kind = iota // it was proved by its hash, without a history
	Countrywide             // the policy, or the version of the root zone
	Strand
	Record
)

// Facts are the inputs of Decide for one subject.
type Facts struct {
	Kind          Kind
	Known, Proved Count

	// These matter only for a Record after a restore.
	Extends      bool // its history begins with the known entries
	LacksHistory bool // the proof has only its count
}

// Restored reports whether the registry was restored since the subject was last proved.
func (f Facts) Restored() bool { return f.Known.Count > 0 && f.Known.Epoch < f.Proved.Epoch }

// Verdict says what becomes of a proved count.
type Verdict int

// The verdicts.
const (
	Accept       Verdict = iota // merge it with the known count
	Ignore                      // keep the known count
	Lost                        // a restore has lost a change
	NeedsHistory                // only the record's history can tell
	NeedsRepair                 // the history differs, so Unrepaired decides
)

// Decide says whether a count passes into the log that has proved it.
func Decide(f Facts) Verdict {
	// Trusting a new log means accepting its policy and zone.
	if !f.Restored() || f.Kind == Countrywide {
		return Accept
	}

	switch f.Kind {
	case Strand:
		if _, replayed := f.Known.Merge(f.Proved); replayed != nil || f.Proved.Count < f.Known.Count {
			return Lost
		}
		return Accept
	case Record:
		if f.Extends {
			return Accept
		}
		if f.LacksHistory {
			return NeedsHistory
		}
		return NeedsRepair
	}
	return Ignore
}

// Marks returns the marks that a record must satisfy, oldest first. stored is nil if it has none. A count can be ahead of its mark:
// an earlier release has written it, or a provider was proved without its history.
func Marks(stored *repair.Mark, known Count) []repair.Mark {
	counted := repair.Mark{Opening: known.Opening, Epoch: known.Epoch}
	switch {
	case stored == nil:
		return []repair.Mark{counted}
	case stored.Before(counted) && stored.Opening != counted.Opening:
		return []repair.Mark{*stored, counted}
	}
	return []repair.Mark{*stored}
}

// Unrepaired returns what a record lacks of its marks. abroad is its mark from the country where it last lived, or zero.
func Unrepaired(record *proof.Subject, marks []repair.Mark, abroad repair.Mark) (all repair.Needs) {
	for _, mark := range marks {
		needs := mark.Check(record)
		// A passport that has returned cannot repeat the move out. Its later keys decide then.
		if !needs.None() && mark.LeftBefore(abroad) {
			needs = abroad.Check(record)
		}
		all = cmp.Or(all, needs)
	}
	return all
}

// Binds reports whether a caller's mark applies to a proof from the log of this epoch. A mark from abroad applies to a first log
// too: a thief may have moved the passport on from the restored country.
func Binds(mark repair.Mark, epoch uint64) bool { return mark.Epoch < epoch || mark.IsFromAbroad() }

// NeedsMark reports whether the mark of a proved record must be stored.
func NeedsMark(record *proof.Subject) bool {
	// With only a create, nothing can be lost but the whole record, which its count shows.
	onlyCreated := record.Opening.Count < 2 && len(record.Left()) == 0
	// The mark from before a purge stays, in case the next country loses the passport's return.
	purged := record.Status() == registry.Moved && record.History() == nil
	return !onlyCreated && !purged && !repair.LacksHistory(record)
}
