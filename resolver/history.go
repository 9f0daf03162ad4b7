package resolver

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// History returns the verified history of a result's record. It may be newer than the result, and its method History returns nil
// if the passport has since been erased. The operations before the record in force may lack their signed text: Bundle has that.
//
// History fetches only the entries that the resolver does not have in memory. Of q, it uses only Miss. The error is an *Error, or
// that of Miss.
func (r *Resolver) History(ctx context.Context, of *Result, q Query) (*proof.Subject, error) {
	country, _ := proof.SplitOrigin(of.Proof.Origin)
	reg, err := r.trust.Registry(ctx, country)
	if err != nil {
		return nil, classify(err)
	}

	// A passport's head stands for its whole history. An organisation also has statuses.
	cached := r.fetcher.historyCache.get(merkle.RecordKey(string(of.ID)), country, reg.Signers)
	if cached.Subject != nil && of.Kind == registry.Passport && cached.History().Lineage().Head == of.Head &&
		!r.mayBeErased(of, cached.History().Window()) {
		return cached.Subject, nil
	}

	if q.Miss != nil {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}
	return r.answers.history(ctx, country, of.ID, reg)
}

// mayBeErased reports whether a passport could have been erased since a result was proved. It must first be deactivated for a
// recovery window.
func (r *Resolver) mayBeErased(of *Result, window time.Duration) bool {
	activeAt := of.Proof.AsOf
	if of.Status != registry.Active {
		activeAt = of.Updated
	}
	return r.options.Now().Sub(activeAt.Millis().Time()) >= window
}

// history proves a record, and returns its history. An invalid bundle evicts the cached answer.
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
		return l.commit(l.answerOf(id, b, a, ""), notAsked)
	})

	if failure == nil {
		return found.history, nil
	}
	if failure.Kind == Unverifiable {
		_ = c.store.forCountry(country, nil).dropAnswer(id) // failure is the more useful error
	}
	return nil, failure
}
