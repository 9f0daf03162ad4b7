package rollback

import (
	"cmp"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/repair"
)

// SubjectKind is the type of a subject in the registry's map.
type SubjectKind int

const (
	HashOnly    SubjectKind = iota // only the subject's hash was proved, not its history
	Countrywide                    // the policy, or the version of the root zone
	Strand
	Record
)

// SubjectFacts are the inputs of JudgeAfterRestore for one subject.
type SubjectFacts struct {
	Kind          SubjectKind
	Known, Proved HighWaterMark

	// Extends and LacksHistory are used only for a Record after a restore.
	Extends      bool // the record's history begins with the known entries
	LacksHistory bool // the proof has the record's entry count, but not its history
}

// WasRegistryRestored reports whether the registry was restored since the subject was last proved.
func (f SubjectFacts) WasRegistryRestored() bool {
	return f.Known.Count > 0 && f.Known.TimelineNumber < f.Proved.TimelineNumber
}

// RestoreVerdict says what the resolver must do with a subject's newly proved state.
type RestoreVerdict int

// The results of JudgeAfterRestore.
const (
	Accept       RestoreVerdict = iota // merge the proved state into the high-water mark
	Ignore                             // keep the known high-water mark
	ChangeLost                         // a restore has lost a change
	NeedsHistory                       // fetch the record's history to decide
	NeedsRepair                        // the history differs: call OutstandingRepairs to decide
)

// JudgeAfterRestore compares a subject's newly proved state with its known high-water mark. It reports whether a change was lost
// in a restore between the two proofs.
func JudgeAfterRestore(f SubjectFacts) RestoreVerdict {
	// A resolver that trusts a new log also accepts that log's policy and root zone version.
	if !f.WasRegistryRestored() || f.Kind == Countrywide {
		return Accept
	}

	switch f.Kind {
	case Strand:
		if _, replayed := f.Known.Merge(f.Proved); replayed != nil || f.Proved.Count < f.Known.Count {
			return ChangeLost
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

// RequiredRepairMarks returns the marks that a record is checked against after a restore, oldest first. A mark summarises history
// that was proved earlier. The stored mark may be nil. If the high-water mark is newer than the stored mark, both are returned.
// That happens if an earlier release wrote the high-water mark, or if a provider was proved without its history.
func RequiredRepairMarks(stored *repair.Mark, highWater HighWaterMark) []repair.Mark {
	counted := repair.Mark{Opening: highWater.Opening, TimelineNumber: highWater.TimelineNumber}
	switch {
	case stored == nil:
		return []repair.Mark{counted}
	case stored.Before(counted) && stored.Opening != counted.Opening:
		return []repair.Mark{*stored, counted}
	}
	return []repair.Mark{*stored}
}

// OutstandingRepairs returns the changes that must be signed again before a record satisfies its marks. markAbroad is
// the record's mark from the last other country that hosted it, or zero.
func OutstandingRepairs(record *proof.Subject, marks []repair.Mark, markAbroad repair.Mark) (all repair.NeededRepairs) {
	for _, mark := range marks {
		needs := mark.RepairsNeededFor(record)
		// A restore may have lost the passport's move abroad. If the passport has since returned to this country, the holder
		// cannot repeat that move. Check the passport against the later mark from the other country instead.
		if !needs.IsEmpty() && mark.IsMoveSupersededBy(markAbroad) {
			needs = markAbroad.RepairsNeededFor(record)
		}
		all = cmp.Or(all, needs)
	}
	return all
}

// RepairMarkApplies reports whether a caller's mark must be checked against a proof from the given timeline. A mark from another
// country applies even if this log was never restored, because a thief may have moved the passport here from a restored country.
func RepairMarkApplies(mark repair.Mark, proofTimeline uint64) bool {
	return mark.TimelineNumber < proofTimeline || mark.IsForDestinationCountry()
}

// MustStoreRepairMark reports whether the resolver must store a repair.Mark for a proved record.
func MustStoreRepairMark(record *proof.Subject) bool {
	// If a record has only its create operation, a restore either keeps the record or loses all of it. The high-water mark
	// already detects such a loss.
	onlyCreated := record.Opening.Count < 2 && len(record.Left()) == 0
	// A country purges a passport's history after the passport has moved away. Do not overwrite the stored mark then. The mark is
	// needed if the passport returns to an earlier country, and that country loses the return in a restore.
	purged := record.Status() == registry.Moved && record.History() == nil
	return !onlyCreated && !purged && !repair.LacksHistory(record)
}
