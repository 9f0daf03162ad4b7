package resolver

import (
	"context"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// A restore can lose a passport's stay abroad together with its return. The countries abroad then point to a history that
// lacks them, and that can never get them back. The holder repairs that like any lost change, by signing her record again.
// So the history is judged by the mark of what was proved abroad (marks.go), and not by its chain.

// epoch returns the restore epoch of the log that gave the answer. It is 0 for a country's first log.
func (a *answer) epoch() uint64 {
	_, epoch := proof.SplitOrigin(a.Proof.Origin)
	return epoch
}

// restoredSince reports whether a's country was restored after it had closed the earlier stay that a donor knows of.
// A purged donor cannot tell, so any restore counts.
func (a *answer) restoredSince(donor *answer) bool {
	closedIn, livedThere := donor.ClosedIn[a.country]
	return (livedThere || donor.purged()) && closedIn < a.epoch()
}

// showsEarlierStay reports whether a, which says that the passport has moved, is from before the move out of donor. A lagging
// node of a country to which the passport has returned still shows the pointer from the first stay, which leads backwards.
func (a *answer) showsEarlierStay(donor *answer) bool {
	shown := a.Openings[a.country]
	known := donor.Openings[a.country]
	if shown != known && a.restoredSince(donor) { // a new history may have any length
		return false
	}
	return shown.Count <= known.Count
}

// lacksStay reports whether a's history lacks the passport's last stay in a donor. If the donor has purged that stay, the
// resolver's mark may be from an earlier one, and would pass a history that was cut short. So all stays must be missing then.
func (a *answer) lacksStay(donor *answer) bool {
	carried := a.Openings[donor.country].Count
	if donor.purged() {
		return carried == 0
	}
	return carried < donor.Openings[donor.country].Count
}

// lostStays returns how many of the first donors are missing in a's history because a restore has lost the return from them.
func (a *answer) lostStays(donors []*answer) int {
	next := a
	for i, d := range slices.Backward(donors) {
		if a.lacksStay(d) && next.restoredSince(d) && !a.continuesRepeated(d) {
			return i + 1
		}
		next = d
	}
	return 0
}

// checkMoves checks that a's history continues those of the donors, or has the repair of the stays that a restore has lost.
func (r *Resolver) checkMoves(ctx context.Context, a *answer, donors []*answer, q Query) error {
	lost := a.lostStays(donors)
	since, err := r.markAbroad(a, donors[:lost])
	if err != nil {
		return err
	}
	if since == nil {
		return a.continues(donors)
	}
	if err := a.continues(donors[lost:]); err != nil {
		return err
	}

	// A cached answer has no history, so the record is proved again.
	again := Query{Fresh: true, Since: since, Miss: q.Miss, Silence: q.Silence, Stamp: q.Stamp}
	repaired, err := r.answers.get(ctx, a.country, a.ID, again, 0)
	if err == nil && repaired.Head != a.Head {
		return mismatch{errorf(Stale, "the passport %s has changed during the lookup: try again", a.ID)}
	}
	return err
}

// markAbroad returns, as a Query.Since for a's country, the last history that was proved in one of the donors. It returns nil
// if there is none.
func (r *Resolver) markAbroad(a *answer, donors []*answer) (since []byte, _ error) {
	k := merkle.RecordKey(string(a.ID))
	for _, d := range slices.Backward(donors) {
		marks, err := r.store.forCountry(d.country, nil).marks(k, count{})
		if err != nil {
			return nil, err
		}
		if mark, ok := marks[0].Abroad(); ok {
			return sinceOf(a.country, mark), nil
		}
	}
	return since, nil
}
