package resolver

import (
	"context"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// A restore can lose a passport's stay abroad together with its return. The countries abroad then point to a history that
// lacks them, and that can never get them back. The holder repairs that like any lost change, by signing her record again.
// So the history is judged by the mark of what was proved abroad (marks.go), and not by its chain.

// checkMoves checks that a's history continues those of the donors, or has the repair of the stays that a restore has lost.
func (r *Resolver) checkMoves(ctx context.Context, a *answer, donors []*answer, q Query) error {
	var histories []rollback.History
	for _, d := range donors {
		histories = append(histories, d.history())
	}

	lost := a.history().LostStays(histories)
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
		marks, err := r.store.forCountry(d.country, nil).marks(k, rollback.Count{})
		if err != nil {
			return nil, err
		}
		if mark, ok := marks[0].Abroad(); ok {
			return sinceOf(a.country, mark), nil
		}
	}
	return since, nil
}
