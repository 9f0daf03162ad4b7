//go:build e2e && linux

package distance_test

import (
	"fmt"
	"log"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

const (
	changeRate = 50 // writes per second in the country whose log is followed
	megabyte   = 1e6
)

func (b *bench) startFollower(site *distance.Site) *distance.Server {
	follower := site.StartResolver(b.followFlag())
	follower.Connect(b.country)
	follower.AwaitFollowing(b.country)
	return follower
}

// followedChanges measures how long a resolver keeps serving an outdated cached result after a change is published. The resolver
// follows the registry's log.
func (b *bench) followedChanges() {
	follower := b.startFollower(b.company)
	stop := b.country.StartWriteLoad(changeRate)
	defer stop()

	delay := func(effective func() error) float64 {
		b.country.AwaitPublication()
		return seconds(func() { b.Await("the change", effective) })
	}

	var removals, suspensions []float64
	for i := range b.rounds {
		provider := b.country.NewProvider(fmt.Sprint("provider-", i))
		person := b.country.NewPeople(1, provider)[0]
		b.Must(follower.CheckPerson(person))

		person.RemoveAuthKey()
		removals = append(removals, delay(func() error { return follower.CheckPerson(person) }))

		b.country.SetStatus(provider.ID, "suspended")
		suspensions = append(suspensions, delay(func() error { return follower.CheckProviderSuspended(person) }))
	}

	report("a removed key; a provider's suspension: longest time from the publication to its effect", "≤ 5 s",
		fmt.Sprintf("%.1f s; %.1f s", slices.Max(removals), slices.Max(suspensions)),
		fmt.Sprintf("%.1f s; %.1f s", median(removals), median(suspensions)))
}

// A company runs "dcann watch" for its customers against its own resolver.
type company struct {
	resolver  *distance.Server
	customers []registry.ID
	list      string // the file that lists the customers
}

func (c company) tryRound() (changes string, _ error) {
	return c.resolver.Site.TryRun("watch --unverified --until-now -o json --registry %s %s", c.resolver.URL, c.list)
}

// followedCache fills the caches of three resolvers, leaves them idle, and then queries them again. Two of them follow the
// country's log.
func (b *bench) followedCache() {
	changing := b.country.NewPeople(max(1, b.passports/1000), b.country.Vault)
	unchanged := b.passports - len(changing)
	ids := b.country.CreatePassports(unchanged, unchanged)
	sample := ids[:min(unchanged, 1000)]
	for _, p := range changing {
		ids = append(ids, p.ID)
	}

	large := company{b.startFollower(b.company), ids, "large.txt"}
	small := company{b.startFollower(b.Site("small-company")), ids[:len(ids)/10], "small.txt"}
	plain := company{b.Site("reference").StartResolver(""), sample, "plain.txt"}
	b.fillCaches(large, small, plain)

	stop := b.country.StartWriteLoad(changeRate)
	defer stop()
	b.idleCosts(small, large)
	b.lookupsAfterIdling(large, sample)
	b.watchRound(large, plain, changing)
}

// fillCaches runs the first round of "dcann watch" for each company. It is not measured, so it runs without network delay.
func (b *bench) fillCaches(companies ...company) {
	log.Println("    filling the caches")
	b.SetLinks(distance.Link{})
	defer b.SetLinks(distance.Link{RoundTrip: distance.RoundTrip})

	for _, c := range companies {
		var list strings.Builder
		for _, id := range c.customers {
			fmt.Fprintln(&list, id)
		}
		b.WriteFile(c.list, list.String())
		b.Await("a whole first round", func() error {
			_, err := c.tryRound()
			return err
		})
	}
}

// The method watch runs one round of "dcann watch". It returns the number of changed customers, and the traffic between resolver
// and registry.
func (b *bench) watch(c company) (changed int, megabytes float64) {
	before := b.megabytes(c)
	out, err := c.tryRound()
	b.Must(err)
	return strings.Count(out, `"changes"`), b.megabytes(c) - before
}

// megabytes returns the traffic between a company and the registry so far.
func (b *bench) megabytes(c company) float64 {
	return float64(c.resolver.Site.TrafficBytes(b.country.Site)) / megabyte
}

// idleCosts measures the traffic and CPU time of the resolvers while they receive no requests.
func (b *bench) idleCosts(companies ...company) {
	log.Println("    idle for", b.idle)
	var traffic, processor []float64
	for _, c := range companies {
		traffic = append(traffic, b.megabytes(c))
		processor = append(processor, b.cpuSeconds(c.resolver))
	}

	b.Sleep(b.idle)
	for i, c := range companies {
		perMinute := (b.megabytes(c) - traffic[i]) / b.idle.Minutes()
		share := (b.cpuSeconds(c.resolver) - processor[i]) / b.idle.Seconds()
		report(fmt.Sprintf("following with %d cached answers: traffic a minute; share of a processor", len(c.customers)), "≤ 1 MB; ≤ 5%",
			fmt.Sprintf("%.2f MB; %.1f%%", perMinute, 100*share), fmt.Sprintf("%.0f MiB at its peak", b.peakMiB(c.resolver)))
	}
}

func (b *bench) lookupsAfterIdling(c company, ids []registry.ID) {
	before := b.country.BundleRequestCount()
	times := b.timeEach(ids, func(id registry.ID) { b.Must(c.resolver.CheckLookup(id)) })
	requests := b.country.BundleRequestCount() - before

	report(fmt.Sprintf("%d unchanged customers, last asked for %v ago: requests for bundles; p99", len(ids), b.idle), "no request",
		fmt.Sprintf("%d; %.1f ms", requests, p99(times)), fmt.Sprintf("%.1f ms", median(times)))
}

// watchRound changes some customers, and measures the next round of "dcann watch". The plain resolver, which does not follow the
// log, gets only a sample of the customers. A full round at that resolver would take minutes.
func (b *bench) watchRound(following, plain company, changing []*distance.Person) {
	// As the last write, change a passport that is not a customer. Once the resolver shows that change, it has read all earlier
	// changes too.
	last := b.country.NewPeople(1, b.country.Vault)[0]
	b.Must(following.resolver.CheckPerson(last))
	for _, p := range changing {
		p.RemoveAuthKey()
	}
	last.RemoveAuthKey()
	b.Await("the last change", func() error { return following.resolver.CheckPerson(last) })

	var changed int
	var megabytes float64
	took := seconds(func() { changed, megabytes = b.watch(following) })
	if changed != len(changing) {
		b.Must(fmt.Errorf("the round reports %d changed customers: expected %d", changed, len(changing)))
	}
	_, reference := b.watch(plain)

	report(fmt.Sprintf("traffic for a round of watch over %d customers, %d of them changed", len(following.customers), changed), "≤ 5 MB",
		fmt.Sprintf("%.2f MB", megabytes),
		fmt.Sprintf("in %.1f s; without following, %.2f MB for %d customers", took, reference, len(plain.customers)))
}
