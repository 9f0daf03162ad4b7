package proof

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// ProviderUnproved means that a strand's endpoints are withheld because the client lacks its provider's history. Verify the
// provider's bundle first, and then verify this bundle again.
const ProviderUnproved registry.Withheld = "provider-unproved"

// Strand is a verified strand: the registry disclosed it, and the record lists its digest.
type Strand struct {
	registry.Disclosure
	// Accepted is the provider's latest statement, if that statement is known to be valid. Otherwise Accepted is nil.
	Accepted  *registry.AcceptanceState
	Endpoints []string // the data's URLs; empty if Withheld is set
	Withheld  registry.Withheld
	// Lapsed means that the provider accepted the strand with a key that has been declared stolen or is no longer valid.
	Lapsed bool

	// Last is the latest logged statement about the strand, or nil. If Withheld is ProviderForeign or ProviderUnproved, its
	// signature has not been verified: see registry.Keyring.Counts.
	Last   *registry.Acceptance
	Logged registry.Millis // registry time of Last
	How    registry.Logged // when and how Last entered the log
}

func (v *verifier) strands(b *Bundle) error {
	var history *registry.Replay
	if b.Record != nil {
		history = v.answer.Record(b.Record.ID).history
	}
	if b.Version != "" {
		return v.version(b, history)
	}
	var record *registry.Record
	if history != nil && history.Lineage().Status != registry.Deactivated { // a passport keeps its strands when it is closed for a move
		record = history.InForce()
	}
	return v.strandsIn(b, record, &v.answer.Strands)
}

// The method version verifies the strands of a bundle that shows the record as of the operation b.Version. The record's history
// can be nil.
func (v *verifier) version(b *Bundle, history *registry.Replay) error {
	if history != nil {
		for _, o := range history.Operations() {
			if o.Operation.Name == b.Version {
				v.answer.Version = &Version{Accepted: o}
				return v.strandsIn(b, o.Operation.Record, &v.answer.Version.Strands)
			}
		}
	}
	return wrong("version %.80q is no operation of the bundle's record", b.Version)
}

// strandsIn checks the bundle's strands against a record, which can be nil, and appends the strands to *proved.
func (v *verifier) strandsIn(b *Bundle, record *registry.Record, proved *[]Strand) error {
	if record == nil && len(b.Strands) > 0 {
		return wrong("the bundle has strands without an active record that they are in")
	}

	for i := range b.Strands {
		p := &b.Strands[i]
		d, err := registry.ParseDisclosure(p.Disclosure)
		if err != nil {
			return wrong("strand %d: %v", i, err)
		}
		if !slices.Contains(record.Strands, d.Digest) {
			return wrong("strand %q: its digest %s is not in the record", d.Strand.ID, d.Digest)
		}

		s, err := v.strand(p, b.Record.ID, d)
		if err != nil {
			return err
		}
		*proved = append(*proved, s)
	}
	return nil
}

func (v *verifier) strand(p *Placement, passport registry.ID, d registry.Disclosure) (Strand, error) {
	s := Strand{Disclosure: d}
	what := "strand " + d.Strand.ID
	proved, err := v.lookUp(what, merkle.StrandKey(string(passport), d.Text), p.Map)
	if err != nil {
		return s, err
	}

	provider := v.answer.Record(d.Strand.Provider)
	foreign := d.Strand.Provider.Country() != v.log.country
	if foreign {
		provider = new(Subject) // this log proves nothing about a foreign provider
	}
	if provider == nil {
		return s, wrong("%s: the bundle does not prove its provider, %s", what, d.Strand.Provider)
	}

	// If the passport has moved, a bundle may omit the provider's statement. This gives the registry no new power, because it
	// could omit the whole strand anyway.
	record := v.answer.Record(passport)
	moved := record.arrivals > 0 || record.Status() == registry.Moved
	if proved.Opening.Count > 0 && (p.Last != nil || !moved) {
		err = v.hear(&s, p, record.history.Lineage(), proved, provider.history)
	} else if p.Last != nil || p.Chain != nil {
		err = wrong("the bundle has a statement of its provider, and the map has none")
	}
	if err != nil {
		err = wrong("%s: %v", what, err)
		if p.Last != nil {
			err = reasonError{err, EntryError{p.Last.Time}}
		}
		return s, err
	}

	switch {
	case !foreign:
		s.place(provider)
	case s.Last == nil:
		s.Withheld = registry.NotAccepted
	default:
		s.Withheld = registry.Withhold(&registry.AcceptanceState{Accepted: s.Last.Accepted}, registry.ProviderView{Foreign: true})
	}
	return s, nil
}

// The method hear verifies the provider's latest statement about a strand, and sets s.Accepted if the statement is still valid.
// The argument "provider" is nil if the provider's keys are unknown.
func (v *verifier) hear(s *Strand, p *Placement, passport *registry.Lineage, proved *Subject, provider *registry.Replay) error {
	if p.Last == nil || p.Chain == nil {
		return wrong("the last statement of its provider is missing")
	}
	a, err := registry.ParseAcceptanceRemembering([]byte(p.Last.JWS), v.memory)
	if err != nil {
		return err
	}
	if a.Sub != passport.ID || a.Strand != s.Digest || a.Iss != s.Strand.Provider {
		return wrong("the statement of %s is about another strand, or not by its provider", a.Iss)
	}

	typ := merkle.TypeWithdrawn
	if a.Accepted {
		typ = merkle.TypeAccepted
	}
	if !proved.endsIn(typ, p.Last, *p.Chain) {
		return wrong("the statement of its provider is not the last one in the log")
	}

	s.Last = a
	s.Logged = p.Last.Time
	s.How = passport.Logged(a, v.log.country, p.Last.Time)

	if provider == nil {
		return nil
	}
	stands, err := signed(a, s.How, provider)
	s.Lapsed = a.Accepted && !stands
	if stands {
		s.Accepted = &registry.AcceptanceState{Accepted: a.Accepted, Iat: a.Iat, Time: p.Last.Time, Count: proved.Opening.Count}
	}
	return err
}

// The function signed checks that the provider signed a statement, and reports whether the statement is still valid.
func signed(a *registry.Acceptance, logged registry.Logged, provider *registry.Replay) (stands bool, err error) {
	if provider.Keyring().Counts(a, logged) {
		return true, nil
	}
	for _, o := range provider.Operations() { // the statement is invalid, but is genuine if a former key signed it
		if r := o.Operation.Record; r != nil && a.Verify(r) == nil {
			return false, nil
		}
	}
	return false, a.Verify(provider.InForce())
}

// The method place sets s.Endpoints. If the endpoints must not be shown, it puts the reason in s.Withheld instead.
func (s *Strand) place(provider *Subject) {
	view := registry.ProviderView{
		Known: provider.OrgStatus() != "", Reachable: true, Status: provider.Status(), OrgStatus: provider.OrgStatus(),
	}
	if provider.history == nil && view.Status == registry.Active && view.OrgStatus == registry.OrgActive {
		s.Withheld = ProviderUnproved
		return
	}

	if provider.history != nil {
		view.Endpoints = provider.history.InForce().Endpoints
	}
	s.Withheld = registry.Withhold(s.Accepted, view)
	if s.Withheld != "" {
		return
	}
	for _, e := range view.Endpoints {
		s.Endpoints = append(s.Endpoints, s.Strand.Endpoint(e))
	}
}
