//go:build e2e && linux

package distance

import (
	"time"
)

// addFollower adds a resolver that follows the logs of all countries. It runs the same jobs as the plain resolver.
func (r *run) addFollower() {
	r.follower = r.Site("company").StartResolver("--follow xa,xb,xc")
	r.addServer(r.follower)
	r.addForStrangers("the follower looks up", r.load.lookups, r.follower.CheckPerson)
}

// cachedChanges removes a key and suspends a provider. The follower must show both changes while the plain resolver still serves
// its cached result. The follower's cache entry is newer than the plain resolver's, and so expires later. If the follower shows
// the changes first, it must therefore have learned of them from the log.
func (r *run) cachedChanges() {
	c := r.Countries[2]
	provider := c.NewProvider("doomed")
	person := c.NewPeople(1, provider)[0]
	unchanged := *person

	r.follower.AwaitFollowing(c)
	r.Must(r.resolver.CheckPerson(person))
	r.Must(r.follower.CheckPerson(person))

	person.RemoveAuthKey()
	r.Await("the removed key at the follower", func() error { return r.follower.CheckPerson(person) })
	c.SetStatus(provider.ID, "suspended")
	r.Await("the suspension at the follower", func() error { return r.follower.CheckProviderSuspended(person) })

	if err := r.resolver.CheckPerson(&unchanged); err != nil {
		r.t.Errorf("the follower has shown the changes no earlier than the plain resolver: %v", err)
	}
}

// unchangedAnswers looks up a passport that both resolvers last fetched before the idle minute. Both results must be recent, but
// the resolver that follows the logs must send no request to the registry. The request counts are exact, because no other server
// requests records from the country xc.
func (r *run) unchangedAnswers(quietSince time.Time) {
	c := r.Countries[2]
	person := r.people[2][0]

	requestsOf := func(resolver *Server) int {
		before := c.BundleRequestCount()
		record, err := resolver.Lookup(person.ID)
		r.Must(err)
		r.Must(person.CheckRecord(record))
		if asOf := record.Proof.AsOf.Millis().Time(); asOf.Before(quietSince) {
			r.t.Errorf("%s answers as of %v: expected a time after %v", resolver.Name, asOf, quietSince)
		}
		return c.BundleRequestCount() - before
	}

	if got := requestsOf(r.follower); got != 0 {
		r.t.Errorf("the follower has made %d requests for an unchanged passport: expected none", got)
	}
	if requestsOf(r.resolver) == 0 {
		r.t.Error("the plain resolver has not fetched an answer that was over a minute old")
	}
}
