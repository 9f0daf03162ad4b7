package resolver

import (
	"context"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// Suppose that a passport moves from xa to xb and back, and a restore of xa then loses both moves. Country xb still points to xa,
// but xa's history lacks the entries that were made in xb, and they cannot be added again. The holder repairs this like any lost
// change, by signing the record again. The repaired history still does not continue the hash chain that was proved in xb. The
// resolver therefore checks it against the repair.Mark that was stored while the passport was in xb (marks.go).

// checkMoves checks that the answer's history extends the source registries' histories. If a restore has lost both a move abroad
// and the return, it checks instead that the holder has signed the record again.
func (r *Resolver) checkMoves(ctx context.Context, a *answer, sources []*answer, q Query) error {
	var histories []rollback.MoveHistory
	for _, source := range sources {
		histories = append(histories, source.history())
	}

	lost := a.history().CountLostMoves(histories)
	since, err := r.markAbroad(a, sources[:lost])
	if err != nil {
		return err
	}
	if since == nil {
		return a.checkExtends(sources)
	}
	if err := a.checkExtends(sources[lost:]); err != nil {
		return err
	}

	// Fetch the record again, because the check against the mark needs the history, which a cached answer lacks.
	again := Query{Fresh: true, Linearizable: q.Linearizable, Late: q.Late, Since: since, Miss: q.Miss, Silence: q.Silence, Stamp: q.Stamp}
	repaired, err := r.answers.get(ctx, a.country, a.ID, again, 0)
	if err == nil && repaired.Head != a.Head {
		return mismatch{errorf(Stale, "the passport %s has changed during the lookup: try again", a.ID)}
	}
	return err
}

// markAbroad returns the last mark that was stored for one of the source registries, encoded as a Query.Since for the answer's
// country. It returns nil if there is no such mark.
func (r *Resolver) markAbroad(a *answer, sources []*answer) (since []byte, _ error) {
	k := merkle.RecordKey(string(a.ID))
	for _, source := range slices.Backward(sources) {
		marks, err := r.store.forCountry(source.country, nil).marks(k, rollback.HighWaterMark{})
		if err != nil {
			return nil, err
		}
		if mark, ok := marks[0].ForDestinationCountry(); ok {
			return sinceOf(a.country, mark), nil
		}
	}
	return since, nil
}
