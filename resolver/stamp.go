package resolver

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file provides a cheap check of whether a result is still current. The store has an array of version counters, called
// slots. Each key of the Cache hashes to a slot, and each write increments that slot. A Stamp lists the slots that were read for
// a result, with their versions. The result is current if no slot has changed, its TTL has not expired, and the trusted keys are
// the same.

// Stamp records the dependencies of a cached result, like an ETag. A server can keep its rendering of the result for as long as
// Resolver.Current reports true. A Stamp does not detect when another process writes to the Cache. The zero Stamp is never
// current.
type Stamp struct {
	invalid   bool
	read      []slotVersion
	countries []countryDependency
}

// slotVersion is the version that a Cache value had when it was read. Values in the same slot share one version.
type slotVersion struct{ slot, version uint32 }

// countryDependency records that a result used a cached answer from a country. It holds the keys that were trusted at the time,
// and the period for which the answer is valid.
type countryDependency struct {
	country   registry.Country
	signers   *proof.Trust
	zoneStale bool   // the root zone had expired
	good      period // the period in which the answer may be used
}

// period is the half-open interval [from, until).
type period struct{ from, until time.Time }

func (p period) has(t time.Time) bool { return !t.Before(p.from) && t.Before(p.until) }

// invalidate makes Resolver.Current report false for s from now on. s may be nil.
func (s *Stamp) invalidate() {
	if s != nil {
		s.invalid = true
	}
}

// addDependency records that the result uses a country's cached answer. s may be nil.
func (s *Stamp) addDependency(good period, country registry.Country, reg Registry) {
	// Clone the country. It may be a substring of a large request, and would then keep that request in memory.
	if s != nil {
		country = registry.Country(strings.Clone(string(country)))
		s.countries = append(s.countries, countryDependency{country, reg.Signers, reg.zoneStale(), good})
	}
}

// Current reports whether the result that produced resultStamp is still current, so that Find would return it again. It reads
// nothing from the Cache.
func (r *Resolver) Current(resultStamp *Stamp) bool {
	if resultStamp.invalid || !r.store.unchanged(resultStamp) {
		return false
	}

	now := r.options.Now()
	for _, a := range resultStamp.countries {
		reg, err := r.trust.Registry(r.fetcher.runner.Context(), a.country)
		if err != nil || !a.good.has(now) {
			return false
		}
		sameTrust := reg.Signers == a.signers && reg.zoneStale() == a.zoneStale
		if !sameTrust || r.fetcher.countries.compareZones(a.country, reg.Zone) != nil {
			return false
		}
	}
	return len(resultStamp.countries) > 0 // false for the zero Stamp
}

// The method unchanged reports whether none of the values in a stamp has been written since it was read. It detects only this
// process's writes.
func (s *store) unchanged(stamp *Stamp) bool {
	return !slices.ContainsFunc(stamp.read, func(x slotVersion) bool { return s.versions[x.slot].Load() != x.version })
}

const versionSlots = 1 << 18

func slotOf(k Key) uint32 { return binary.BigEndian.Uint32(k[:]) % versionSlots }

// noteRead records the current version of a slot in stamp, which may be nil. Call it before reading the value.
func (s *store) noteRead(stamp *Stamp, slot uint32) {
	if stamp != nil {
		stamp.read = append(stamp.read, slotVersion{slot, s.versions[slot].Load()})
	}
}

// Get calls Cache.Get, and records the read in the stamp.
func (s countryStore) Get(shelf Shelf, k Key) ([]byte, error) {
	s.of.noteRead(s.stamp, slotOf(k))
	return s.of.cache.Get(shelf, k)
}

// Update calls Cache.Update, and invalidates all stamps that have read the value.
func (s countryStore) Update(shelf Shelf, k Key, change func([]byte) []byte) error {
	defer s.of.versions[slotOf(k)].Add(1)
	return s.of.cache.Update(shelf, k, change)
}
