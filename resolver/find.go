package resolver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file is the top layer: it follows a passport from country to country. It asks answerCache.

// Query has the settings of one call of Find. The zero Query is that of Resolve.
type Query struct {
	// Version or Time asks for the record as an operation left it, or as it was at a registry time.
	// Acceptances and endpoints are the present ones. Such answers are not cached.
	Version registry.OpID
	Time    registry.Millis

	// Fresh forbids answers from the cache. During an outage the call fails, and the cached answer stays.
	Fresh bool

	// RecordOnly leaves out the providers of other countries, so that the result does not depend on them. Their
	// strands have no endpoints then.
	RecordOnly bool

	// Hint is where the asker believes a passport to live. It is asked first if a country on the passport's way has
	// left the federation, and is not used otherwise. A wrong hint changes no result.
	Hint registry.Country

	// Miss is called before a registry is asked. If it returns an error, Find returns that as it is. It may
	// be nil.
	Miss func(registry.Country) error

	// Stamp is set to what the result rests on: see Resolver.Current. It may be nil.
	Stamp *Stamp

	// Batch is the list that the identifier is in: see Resolver.NewBatch. It may be nil.
	Batch *Batch

	byHash bool // the country learns the identifier only after it has proved that it knows its hash
}

func (q Query) past() bool { return q.Version != "" || q.Time != 0 }

// Find is Resolve with a Query. For a version that the record never had, the error's kind is Absent.
func (r *Resolver) Find(ctx context.Context, did string, q Query) (*Result, error) {
	id, err := registry.ParseID(did)
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}
	a, err := r.follow(ctx, id, q, r.options.Refresh)
	if _, unsure := errors.AsType[mismatch](err); unsure {
		// A cached answer or a prefetched bundle may be out of date, so retry with fresher data.
		q.Batch = nil
		a, err = r.follow(ctx, id, q, min(r.options.Refresh, time.Second))
	}
	if m, ok := errors.AsType[mismatch](err); ok {
		return nil, m.error
	}
	if err == nil && !q.RecordOnly {
		err = r.placeAbroad(ctx, a, q)
	}
	if err != nil {
		return nil, err
	}
	return a.outcome()
}

// mismatch says that the answers of several countries do not lead to a passport.
type mismatch struct{ error }

// follow asks one country after the other, until the record has not moved on (DESIGN 14). It begins where the
// passport was last proved to live, so a country that it has left cannot hold it up. Cached answers may be as
// old as within.
func (r *Resolver) follow(ctx context.Context, id registry.ID, q Query, within time.Duration) (*answer, error) {
	known, err := r.home(id, q.Stamp)
	if err != nil {
		return nil, err
	}
	var donors []*answer
	var left registry.Country // the country on the way that has left the federation
	for country := known; len(donors) <= registry.MaxMoves; {
		a, err := r.answers.at(ctx, country, id, q, within)
		switch {
		case errors.Is(err, Suspended) && left == "":
			left = country
			if country, err = r.search(ctx, id, left, err, q, within); err != nil {
				return nil, err
			}
		case donors != nil && errors.Is(err, Untrusted) && donors[len(donors)-1].purged():
			return nil, r.misled(donors)
		case err != nil:
			return nil, err
		case a.Status == registry.Moved:
			// The way of an earlier stay only leads back. The counts show that, even if its history is purged.
			earlierStay := donors != nil && a.Openings[country].Count <= donors[len(donors)-1].Openings[country].Count
			if earlierStay || slices.ContainsFunc(donors, func(d *answer) bool { return d.country == a.To }) {
				return nil, r.inCircle(append(donors, a))
			}
			donors = append(donors, a)
			country = a.To
		case donors == nil && left == "":
			return a, nil
		case a.Status == "" && donors != nil:
			return nil, r.inTransit(donors, donors[len(donors)-1])
		case a.Head == "": // it is erased: no history shows that it lived here, so the way is not remembered
			return a, nil
		default:
			if err := a.continues(donors); err != nil {
				return nil, err
			}
			return a, r.keepHome(id, country)
		}
	}
	return nil, errorf(Unverifiable, "the passport %s cannot be resolved: "+
		"the registries say that it has moved more than %d times, which is over the limit", id, registry.MaxMoves)
}

// home returns the country in which a record was last proved to live, or else that of its identifier.
func (r *Resolver) home(id registry.ID, stamp *Stamp) (registry.Country, error) {
	key := keyOf(string(id))
	known, err := r.store.shelves("", stamp).Get(Homes, key)
	if err != nil || known == nil {
		return id.Country(), cacheError(Homes, key, err)
	}
	country, err := registry.ParseCountry(string(known))
	if err != nil {
		return "", cacheError(Homes, key, errDamaged)
	}
	return country, nil
}

func (r *Resolver) keepHome(id registry.ID, country registry.Country) error {
	key := keyOf(string(id))
	err := r.store.shelves("", nil).Update(Homes, key, func([]byte) []byte { return []byte(country) })
	return cacheError(Homes, key, err)
}

// purged reports whether a donor's answer has no history. Its To is then only the word of a node.
func (a *answer) purged() bool { return a.Head == "" }

// misled returns the error for a way that ends nowhere, although donors purge only after an arrival. The next
// try asks other nodes.
func (r *Resolver) misled(donors []*answer) error {
	for _, d := range donors {
		if d.purged() {
			r.answers.doubt(d.country, d.ID)
		}
	}
	return mismatch{errorf(Unverifiable, "%s has moved, but was not found in the country that its old registry points to",
		donors[0].ID)}
}

// inCircle returns the error for donors that refer to each other. The one with the longest history has closed
// last.
func (r *Resolver) inCircle(donors []*answer) error {
	if i := slices.IndexFunc(donors, func(d *answer) bool { return d.Proof.Stale }); i >= 0 { // it may be back there
		return late(donors[i].country)
	}
	return r.inTransit(donors, slices.MaxFunc(donors, func(a, b *answer) int { return cmp.Compare(a.Seq, b.Seq) }))
}

// inTransit returns the error for a passport that has not arrived since last has closed it.
func (r *Resolver) inTransit(donors []*answer, last *answer) error {
	if last.purged() {
		return r.misled(donors)
	}
	return mismatch{&Error{Kind: Moved, Result: &last.Result,
		Detail: fmt.Sprintf("%s has left country %s for %s, and has not arrived: its holder has yet to bring it there",
			last.ID, last.country, last.To)}}
}

// continues checks that a's history is the one that the donors have closed.
func (a *answer) continues(donors []*answer) error {
	for _, d := range donors {
		_, restored := proof.SplitOrigin(d.Proof.Origin)
		has := a.Openings[d.country]
		closed := d.Openings[d.country]
		switch {
		case has == closed:
		case has.Count == closed.Count && restored > 0: // its backup had only the transfer, so it has closed again
		case has.Count != closed.Count && has.Count > 0:
			return mismatch{errorf(Stale, "the registries of countries %s and %s show different stages of the move of passport "+
				"%s: one of them may be behind, so try again later", d.country,
				a.country, a.ID)}
		default:
			return mismatch{errorf(Unverifiable, "two registries disagree: "+
				"country %s shows a history of %s that differs from the one that the passport had when it left country %s",
				a.country, a.ID,
				d.country)}
		}
	}
	return nil
}
