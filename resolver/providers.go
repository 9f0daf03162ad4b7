package resolver

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// withheldFor says why a strand has no endpoint if its foreign provider is not proved.
var withheldFor = map[Kind]registry.Withheld{
	Untrusted: registry.ProviderForeign, Suspended: registry.CountrySuspended, Unverifiable: registry.CountryUnverifiable,
	Unreachable: registry.CountryUnreachable, Stale: registry.CountryUnreachable,
}

// withhold takes the endpoints from a strand whose acceptance is not proved to stand.
func withhold(s *wire.Strand, why registry.Withheld) {
	s.Accepted = false
	s.Endpoint = nil
	s.Withheld = why
}

// placeAbroad proves the providers of other countries, and fills in their strands. A country that fails
// withholds only the strands with its own providers.
func (r *Resolver) placeAbroad(ctx context.Context, a *answer, q Query) error {
	q.Version = ""
	q.Time = 0
	q.Batch = nil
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
		provider, err := r.answers.at(ctx, s.Provider.Country(), s.Provider, q, r.options.Refresh)
		if e, ok := errors.AsType[*Error](err); ok && withheldFor[e.Kind] != "" {
			s.Withheld = withheldFor[e.Kind]
			continue
		}
		if err != nil {
			return err
		}
		said.place(s, &provider.Result)
		if a.Proofs == nil {
			a.Proofs = map[registry.ID]Proof{a.ID: a.Proof}
		}
		a.Proofs[s.Provider] = provider.Proof
		a.Proof.AsOf = min(a.Proof.AsOf, provider.Proof.AsOf)
		a.Proof.Stale = a.Proof.Stale || provider.Proof.Stale
	}
	return nil
}

// foreign is the acceptance of a provider of another country. The log has it; its signature is not checked
// yet.
type foreign struct {
	Strand    int             `json:"strand"` // index in Result.Strands
	Statement string          `json:"statement"`
	Logged    registry.Millis `json:"logged"`
	Carried   bool            `json:"carried,omitzero"` // see registry.Logged
}

func (f foreign) place(s *wire.Strand, provider *Result) {
	record := provider.content()
	var accepted *registry.AcceptanceState
	if statement, err := registry.ParseAcceptance([]byte(f.Statement)); err == nil {
		logged := registry.Logged{Time: f.Logged, Abroad: true, Carried: f.Carried}
		s.Accepted = provider.keyring().Counts(statement, logged)
		if s.Accepted {
			accepted = &registry.AcceptanceState{Accepted: true}
		}
	}
	view := registry.ProviderView{Reachable: true, Status: provider.Status, Endpoints: record.Endpoints}
	if provider.Organisation != nil {
		view.Known = true
		view.Standing = provider.Organisation.Status
	}
	s.Withheld = registry.Withhold(accepted, view)
	if s.Withheld == "" {
		for _, e := range view.Endpoints {
			s.Endpoint = append(s.Endpoint, registry.Strand{Path: s.Path}.Endpoint(e))
		}
	}
}
