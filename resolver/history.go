package resolver

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// History returns the verified history of a result's record. The history may be newer than the result. If the passport has since
// been erased, Subject.History returns nil. Operations older than the current record may lack their signed text: use Bundle to
// get that text.
//
// History fetches only the entries that the resolver does not have in memory. It ignores every field of q except Miss. The error
// is an *Error, or the error that Miss returned.
func (r *Resolver) History(ctx context.Context, result *Result, q Query) (*proof.Subject, error) {
	country, _ := proof.SplitOrigin(result.Proof.Origin)
	reg, err := r.trust.Registry(ctx, country)
	if err != nil {
		return nil, classify(err)
	}

	// A passport's head determines its whole history, so a cached history with the same head is current. That is not true for an
	// organisation, whose history also includes status statements.
	cached := r.fetcher.historyCache.get(merkle.RecordKey(string(result.ID)), country, reg.Signers)
	if cached.Subject != nil && result.Kind == registry.Passport && cached.History().Lineage().Head == result.Head &&
		!r.mayBeErased(result, cached.History().Window()) {
		return cached.Subject, nil
	}

	if q.Miss != nil {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}
	return r.answers.history(ctx, country, result.ID, reg)
}

// mayBeErased reports whether a passport could have been erased since a result was proved. A passport can be erased only after it
// has been deactivated for a whole recovery window.
func (r *Resolver) mayBeErased(of *Result, window time.Duration) bool {
	activeAt := of.Proof.AsOf
	if of.Status != registry.Active {
		activeAt = of.Updated
	}
	return r.options.Now().Sub(activeAt.Millis().Time()) >= window
}

// The method history proves a record, and returns the record's history. An invalid bundle evicts the cached answer.
func (c *answerCache) history(ctx context.Context, country registry.Country, id registry.ID,
	reg Registry) (*proof.Subject, error) {
	began := c.store.generations.generation(id)
	found, failure := c.fetcher.askGuarded(ctx, country, id, reg, func(ctx context.Context, l *lookup) error {
		l.saveAnswer = c.answerSaver(id, reg, began)
		l.began = began
		l.beginZoneCheck()

		b, a, err := l.prove(ctx, id, "")
		if err != nil {
			return err
		}
		l.found.history = a.Record(id)
		return l.commit(l.answerOf(id, b, a, ""), notRequested)
	})

	if failure == nil {
		return found.history, nil
	}
	if failure.Kind == Unverifiable {
		_ = c.store.forCountry(country, nil).dropAnswer(id) // ignore this error: the fetch's error is more useful to the caller
	}
	return nil, failure
}
