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
	"github.com/dcann/dcann/registry/wire"
)

// Query has the settings of one call of Find. The zero Query is that of Resolve.
type Query struct {
	// Version or Time asks for the record as an operation left it, or as it was at a registry time.
	// Acceptances and endpoints are the present ones. Such answers are not cached.
	Version registry.OpID
	Time    registry.Millis

	// Fresh forbids answers from the cache.
	Fresh bool

	// RecordOnly leaves out the providers of other countries, so that the result does not depend on them. Their
	// strands have no endpoints then.
	RecordOnly bool

	// Miss is called before a registry is asked. If it returns an error, Find returns that as it is. It may
	// be nil.
	Miss func(registry.Country) error

	// Stamp is set to what the result rests on: see Resolver.Current. It may be nil.
	Stamp *Stamp
}

func (q Query) past() bool { return q.Version != "" || q.Time != 0 }

// Find is Resolve with a Query. For a version that the record never had, the error's kind is Absent.
func (r *Resolver) Find(ctx context.Context, did string, q Query) (*Result, error) {
	id, err := registry.ParseID(did)
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}
	a, err := r.follow(ctx, id, q, r.options.Refresh)
	if _, unsure := errors.AsType[mismatch](err); unsure { // one of the answers may only be old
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
	key := keyOf(string(id))
	known, err := r.shelves("", q.Stamp).Get(Homes, key)
	if err != nil {
		return nil, cacheError(Homes, key, err)
	}
	var donors []*answer
	for country := cmp.Or(registry.Country(known), id.Country()); len(donors) <= registry.MaxMoves; {
		a, err := r.at(ctx, country, id, q, within)
		switch {
		case donors != nil && errors.Is(err, Untrusted) && donors[len(donors)-1].purged():
			return nil, r.misled(donors)
		case err != nil:
			return nil, err
		case a.Status == registry.Moved:
			if slices.ContainsFunc(donors, func(d *answer) bool { return d.country == a.To }) {
				return nil, r.inCircle(append(donors, a))
			}
			donors, country = append(donors, a), a.To
		case donors == nil:
			return a, nil
		case a.Status == "":
			return nil, r.inTransit(donors, donors[len(donors)-1])
		case a.Status == registry.Erased: // no history shows that it lived here, so the way is not remembered
			return a, nil
		default:
			if err := a.continues(donors); err != nil {
				return nil, err
			}
			return a, cacheError(Homes, key,
				r.shelves("", nil).Update(Homes, key, func([]byte) []byte { return []byte(country) }))
		}
	}
	return nil, errorf(Unverifiable, "%s is said to have moved more than %d times", id, registry.MaxMoves)
}

// purged reports whether a donor's answer has no history. Its To is then only the word of a node.
func (a *answer) purged() bool { return a.Head == "" }

// misled returns the error for a way that ends nowhere, although donors purge only after an arrival. The next
// try asks other nodes.
func (r *Resolver) misled(donors []*answer) error {
	for _, d := range donors {
		if home, err := r.trust.Registry(r.life, d.country); err == nil && d.purged() {
			_ = r.shelves(d.country, nil).dropAnswer(d.ID) // or it ends with its age
			r.passOver(d.country, home.Nodes, r.firstOf(d.country, home.Nodes))
		}
	}
	return mismatch{errorf(Unverifiable, "%s has moved, and is not where a node of its old country says", donors[0].ID)}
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
		switch has, closed := a.Openings[d.country], d.Openings[d.country]; {
		case has == closed:
		case has.Count == closed.Count && restored > 0: // its backup had only the transfer, so it has closed again
		case has.Count != closed.Count && has.Count > 0:
			return mismatch{errorf(Stale, "countries %s and %s show %s at different points of its moves", d.country,
				a.country, a.ID)}
		default:
			return mismatch{errorf(Unverifiable, "country %s has another history of %s than %s has closed", a.country, a.ID,
				d.country)}
		}
	}
	return nil
}

// withheldFor says why a strand has no endpoint if its foreign provider is not proved.
var withheldFor = map[Kind]registry.Withheld{
	Untrusted: registry.ProviderForeign, Suspended: registry.CountrySuspended, Unverifiable: registry.CountryUnverifiable,
	Unreachable: registry.CountryUnreachable, Stale: registry.CountryUnreachable,
}

// placeAbroad proves the providers of other countries, and fills in their strands. A country that fails
// withholds only the strands with its own providers.
func (r *Resolver) placeAbroad(ctx context.Context, a *answer, q Query) error {
	q.Version, q.Time = "", 0
	byCountry := map[registry.Country][]foreign{}
	for _, said := range a.Foreign {
		country := a.Strands[said.Strand].Provider.Country()
		byCountry[country] = append(byCountry[country], said)
	}
	for country, all := range byCountry {
		share := ctx
		if end, ok := ctx.Deadline(); ok { // a country that hangs leaves time for the others
			var cancel func()
			share, cancel = context.WithTimeout(ctx, time.Until(end)/time.Duration(len(byCountry)))
			defer cancel()
		}
		if err := r.placeIn(share, a, all, q); err != nil {
			return err
		}
		delete(byCountry, country)
	}
	return nil
}

func (r *Resolver) placeIn(ctx context.Context, a *answer, all []foreign, q Query) error {
	for _, said := range all {
		s := &a.Strands[said.Strand]
		provider, err := r.at(ctx, s.Provider.Country(), s.Provider, q, r.options.Refresh)
		if e, ok := errors.AsType[*Error](err); ok && withheldFor[e.Kind] != "" {
			s.Withheld = withheldFor[e.Kind]
			continue
		}
		if err != nil {
			return err
		}
		said.place(s, &provider.Result)
		a.Proof.AsOf, a.Proof.Stale = min(a.Proof.AsOf, provider.Proof.AsOf), a.Proof.Stale || provider.Proof.Stale
	}
	return nil
}

// foreign is the acceptance of a provider of another country. The log has it; its signature is not checked
// yet.
type foreign struct {
	Strand    int             `json:"strand"` // index in Result.Strands
	Statement string          `json:"statement"`
	Logged    registry.Millis `json:"logged"`
}

func (f foreign) place(s *wire.Strand, provider *Result) {
	record := provider.content()
	var accepted *registry.AcceptanceState
	if statement, err := registry.ParseAcceptance([]byte(f.Statement)); err == nil {
		if s.Accepted, _ = statement.Stands(&registry.Record{Keys: record.Keys}, f.Logged); s.Accepted {
			accepted = &registry.AcceptanceState{Accepted: true}
		}
	}
	view := registry.ProviderView{Reachable: true, Status: provider.Status, Endpoints: record.Endpoints}
	if provider.Organisation != nil {
		view.Known, view.Standing = true, provider.Organisation.Status
	}
	if s.Withheld = registry.Withhold(accepted, view); s.Withheld == "" {
		for _, e := range view.Endpoints {
			s.Endpoint = append(s.Endpoint, registry.Strand{Path: s.Path}.Endpoint(e))
		}
	}
}

// at returns what one country says of a record: from the cache, from its nodes, or stale if they do not
// answer.
func (r *Resolver) at(ctx context.Context, country registry.Country, id registry.ID, q Query,
	within time.Duration) (a *answer, _ error) {
	home, err := r.trust.Registry(ctx, country)
	if err != nil {
		q.Stamp.spoil()
		return nil, classify(err)
	}
	cached := func() *answer {
		if r.options.Refresh < 0 || q.Fresh || q.past() || r.compareZones(country, home.Zone) != nil {
			return nil
		}
		return r.shelves(country, q.Stamp).answer(id, home.Signers)
	}
	if a = cached(); a != nil {
		if a.Status == "" {
			within = min(within, DefaultRefresh)
		}
		if good := a.goodFor(within, r.options.MaxAge); good.has(r.options.Now()) {
			q.Stamp.limit(good, country, home)
			return a.under(home), nil
		}
	}
	if q.Stamp.spoil(); q.Miss != nil && !r.guardOf(country).pauses(r.options.Now()) {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}
	a, failure := r.fetchOnce(ctx, country, id, home, q)
	if failure == nil {
		return a.under(home), nil
	}
	if failure.Kind != Unreachable {
		return nil, failure
	}
	if a = cached(); a == nil || !r.mayBeStale(a) {
		return nil, failure
	}
	a.Proof.Stale = true
	return a.under(home), nil
}

// mayBeStale reports whether an answer may stand in for one that cannot be fetched. Beyond MaxAge, nobody is
// said to be suspended or revoked. An absence never stands in: it is an error, which has no mark.
func (r *Resolver) mayBeStale(a *answer) bool {
	age, standing := r.options.MaxStale, cmp.Or(a.Organisation, new(wire.Standing)).Status
	if standing == registry.OrgSuspended || standing == registry.OrgRevoked {
		age = r.options.MaxAge
	}
	return a.Status != "" && a.goodFor(age, age).has(r.options.Now())
}
