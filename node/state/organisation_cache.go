package state

import (
	"math/rand/v2"
	"sync/atomic"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// The dimensions of organisationCache. An entry usually takes a few hundred bytes.
const (
	organisationSets = 1 << 10
	organisationWays = 8
)

// organisationCache is a lock-free, set-associative cache of organisations. It has two uses: a passport lookup needs the
// passport's providers, and a search by role or status examines thousands of organisations.
//
// Each record has a version counter in Store.versions, which every change of the record increments. A cache entry is valid while
// that counter is unchanged, so writes need not touch the cache. When a set is full, a random entry is evicted.
type organisationCache [organisationSets][organisationWays]atomic.Pointer[organisation]

func newOrganisationCache() *organisationCache { return new(organisationCache) }

// An organisation value is an entry of the cache. Goroutines share it, so it is immutable. The exception is the "keys" field,
// which is loaded lazily under its own lock.
type organisation struct {
	registry.ProviderView
	ref ref
	// This copy of the record holds only the fields that searches compare. It is nil if there is no such organisation.
	record *registry.Record
	loaded view.ChangeCounter // the version counter just before the record was read
	keys   providerKeys
}

// The method provider returns the local or foreign provider with the given identifier. It adds the provider's version counter to
// st, which lists the counters that the caller's response depends on.
func (s *Store) provider(id registry.ID, st *view.ChangeStamp) (*organisation, error) {
	ref, ok := refOf(id)
	if policy := s.Policy(); policy == nil || id.Country() != policy.Country {
		return &organisation{ProviderView: registry.ProviderView{Foreign: true}}, nil
	}

	if !ok { // a malformed identifier counts as an unknown provider, not as an unreachable registry
		return &organisation{ProviderView: registry.ProviderView{Reachable: true}}, nil
	}
	o, err := s.organisation(ref)
	if err == nil {
		st.AddCounter(o.loaded)
	}
	return o, err
}

// The method organisation returns a local organisation from the cache, and loads it on a miss.
func (s *Store) organisation(ref ref) (*organisation, error) {
	slot := slotOf(ref)
	set := &s.orgs[slot%organisationSets]
	// Look for a current entry. Meanwhile choose the slot to fill on a miss: an empty or outdated one, or else a random one.
	victim := &set[rand.IntN(len(set))]
	for i := range set {
		cached := set[i].Load()
		switch {
		case cached == nil:
			victim = &set[i]
		case cached.ref != ref: // another organisation
		case cached.loaded.Value != s.versions[slot].Load():
			victim = &set[i]
		default:
			return cached, nil
		}
	}

	o := &organisation{ref: ref, loaded: s.versions.read(slot)}
	o.Reachable = true // the provider's registry is this one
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
		o.OrgStatus = rec.OrgStatus.Effective
		o.Endpoints = r.Endpoints
		o.record = &registry.Record{Name: r.Name, Domain: r.Domain, LEI: r.LEI, Roles: r.Roles} // omits the large fields
		victim.Store(o)
	}
	return o, nil
}
