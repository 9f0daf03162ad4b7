package resolver

import "fmt"

// This file exports the internals that the simulation in package resolver_test needs.

var WithConsistencyProof = withConsistencyProof

// InZone wraps t with a root zone that never changes.
func InZone(t Trust) Trust { return inZone{t, &Zone{Behind: func() {}}} }

// InitZstdCoders creates the shared zstd coders. Call it outside synctest, so that their channels belong to no bubble.
func InitZstdCoders() {
	encoder, _ := coders()
	encoder.EncodeAll([]byte("any text"), nil)
}

// LeakedResources describes the fetches, shared steps and concurrency slots that are still in use.
func (r *Resolver) LeakedResources() (all []string) {
	if n := r.answers.flights.RunningCount() + r.answers.fresh.Len(); n > 0 {
		all = append(all, fmt.Sprint(n, " fetches"))
	}
	for country, state := range r.fetcher.countries.all() {
		if !state.transport.Limits.IsIdle() {
			all = append(all, "slots of "+string(country))
		}
		if state.proved.steps.RunningCount() > 0 && r.fetcher.followers.of(country) == nil {
			all = append(all, "shared steps of "+string(country))
		}
	}
	return all
}
