//go:build e2e && linux

package countries

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file has the chaos run's second resolver, the follower, which follows the logs of all countries. It suffers the same
// faults as the first resolver, and its responses are judged by the same rules.

// resolvers returns the resolver, and the follower if there is one.
func (n *network) resolvers() []*process {
	if n.follower == nil {
		return []*process{n.resolver}
	}
	return []*process{n.resolver, n.follower}
}

// compareResolvers checks that following the logs saves requests. Both resolvers must renew the proof of an unchanged passport:
// the follower from the log alone, and the plain resolver by fetching the passport again. The check counts the second country's
// record requests, so nothing else may request records from that country meanwhile.
func (a *attack) compareResolvers() {
	unchanged := a.people[4] // this person's provider is in the same country
	neighbour := a.people[1]

	fetchesOf := func(resolver *process) int {
		first := a.lookUp(resolver, unchanged)
		before := a.bundleRequests(unchanged.home)
		a.Sleep(2 * refresh)
		a.operate(neighbour, registry.Update, "")

		a.until("a newer answer of the "+resolver.Name, func() error {
			if a.lookUp(resolver, unchanged).Proof.Size <= first.Proof.Size {
				return errors.New("it has the same checkpoint")
			}
			return nil
		})
		return a.bundleRequests(unchanged.home) - before
	}

	if fetchesOf(a.resolver) == 0 {
		a.Must(errors.New("the plain resolver has renewed an answer without fetching it"))
	}
	// Retry, because on a busy machine the follower may lag behind the log, and then fetches records like a plain resolver.
	a.until("an answer that the follower renews from the log", func() error {
		if fetches := fetchesOf(a.follower); fetches > 0 {
			return fmt.Errorf("it has fetched the unchanged passport %d times", fetches)
		}
		return nil
	})
	a.count("follower: renewals of an answer that were seen to need no fetch")
}

// lookUp waits until the resolver returns p's record with a proof.
func (a *attack) lookUp(resolver *process, p *person) (record wire.Record) {
	a.until("an answer of the "+resolver.Name, func() error {
		_, body, err := get(resolver.url() + wire.RecordPath(p.id))
		if err != nil {
			return err
		}
		if wire.Decode(body, &record) != nil || record.Proof == nil {
			return errors.New(string(body))
		}
		return nil
	})
	return record
}

// bundleRequests returns the number of record bundle requests that a country's nodes have served since they started.
func (a *attack) bundleRequests(c *country) (sum int) {
	for _, node := range c.nodes {
		_, metrics, err := get(node.url() + wire.PathMetrics)
		a.Must(err)

		count, _ := probe.SumMetric(metrics, "dcann_http_requests_total", wire.PathRecords, wire.SuffixBundle)
		sum += int(count)
	}
	return sum
}
