package resolver

import "github.com/dcann/dcann/registry"

// BreakerState is the state of a country's circuit breaker: see Options.Backoff.
type BreakerState int

// The circuit breaker's states, from healthy to unhealthy.
const (
	BreakerClosed   BreakerState = iota // lookups go to the country
	BreakerHalfOpen                     // one lookup is probing the country, or the next lookup will
	BreakerOpen                         // no lookup goes to the country
)

// CountryStats describes a resolver's traffic to one country. The counters are totals since the Resolver was created.
type CountryStats struct {
	Copies   uint64 // hedged requests: copies of a stalled request, on another connection
	Attempts uint64 // hedged lookups: parallel attempts at another URL while the first is slow
	Breaker  BreakerState
}

// Stats returns the statistics of each country that the resolver has looked up, for a server's metrics.
func (r *Resolver) Stats() map[registry.Country]CountryStats {
	all := map[registry.Country]CountryStats{}
	for country, state := range r.fetcher.countries.all() {
		var s CountryStats
		s.Copies, s.Attempts = state.transport.HedgeCounts()

		if breaker := state.transport.Breaker; breaker.RejectsAllFetches() {
			s.Breaker = BreakerOpen
		} else if !breaker.IsClosed() {
			s.Breaker = BreakerHalfOpen
		}
		all[country] = s
	}
	return all
}
