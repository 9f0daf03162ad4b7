package state

import (
	"math/rand/v2"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
)

// The size of the cache of organisations: the number of sets, and of places in each set. An entry mostly
// takes some hundred bytes. If more organisations belong to a set than it has places, they replace each
// other, which costs reads.
const (
	organisationSets   = 1 << 10
	organisationPlaces = 8
)

// organisationCache caches organisations. The endpoints of a strand, and whether they are shown, depend on
// its provider. A search by role or status looks at thousands of organisations. An entry is valid while its
// version is current, so nothing has to invalidate it.
type organisationCache [organisationSets][organisationPlaces]atomic.Pointer[organisation]

func newOrganisationCache() *organisationCache { return new(organisationCache) }

// organisation is what the cache holds of one. It is shared, and only keys may be modified.
type organisation struct {
	registry.ProviderView
	ref    ref
	record *registry.Record // in force, only what searches compare; nil if there is no such organisation
	loaded slotVersion
	keys   providerKeys
}

// ForeignProviders returns what is known of a provider of another country. It does no I/O, and is safe for
// concurrent use. Its owner calls Store.ForeignChanged after an answer has changed.
type ForeignProviders func(registry.ID) registry.ProviderView

// ForeignChanged makes all stamps stale that cover a provider of another country.
func (s *Store) ForeignChanged(id registry.ID) {
	ref, _ := refOf(id)
	s.versions.bump(slotOf(ref))
}

// provider returns an organisation, from the cache if possible, and adds it to the stamp.
func (s *Store) provider(id registry.ID, st *Stamp) (*organisation, error) {
	ref, ok := refOf(id)
	if policy := s.Policy(); policy == nil || s.home.Of(id) != policy.Country {
		if s.foreign == nil {
			return &organisation{ProviderView: registry.ProviderView{Foreign: true}}, nil
		}
		st.include(s.versions.read(slotOf(ref)))
		return &organisation{ProviderView: s.foreign(id)}, nil
	}
	if !ok {
		return &organisation{ProviderView: registry.ProviderView{Reachable: true}}, nil
	}
	o, err := s.organisation(ref)
	if err == nil {
		st.include(o.loaded)
	}
	return o, err
}

func (s *Store) organisation(ref ref) (*organisation, error) {
	slot := slotOf(ref)
	set := &s.orgs[slot%organisationSets]
	place := &set[rand.IntN(len(set))]
	for i := range set {
		switch o := set[i].Load(); {
		case o == nil || o.ref == ref && o.loaded.version != s.versions[slot].Load():
			place = &set[i]
		case o.ref == ref:
			return o, nil
		}
	}
	o := &organisation{ref: ref, loaded: s.versions.read(slot)}
	o.Reachable = true
	rec, err := loadRecord(committed{s.db}, ref.id())
	if err != nil {
		return nil, err
	}
	if rec != nil && rec.lineage.Kind == registry.Organisation {
		r, err := rec.inForce()
		if err != nil {
			return nil, err
		}
		o.Known = true
		o.Status = rec.lineage.Status
		o.Standing = rec.Standing.Standing
		o.Endpoints = r.Endpoints
		o.record = &registry.Record{Name: r.Name, Domain: r.Domain, LEI: r.LEI, Roles: r.Roles} // small parts
		place.Store(o)
	}
	return o, nil
}
