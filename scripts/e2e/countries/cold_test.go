//go:build e2e && linux

package countries

import (
	"fmt"
	"os"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// coldBatches measures batch lookups with an empty resolver cache. It prints the median latency and CPU time, and for comparison
// the median latency of unverified requests to the nodes.
func coldBatches(n *network, passports, rounds int) {
	ids := n.tenCountries(min(passports, wire.MaxResolve))
	took := make([]float64, rounds)
	used := make([]float64, rounds)
	unverified := make([]float64, rounds)
	for i := range rounds {
		took[i], used[i] = n.coldBatch(ids)
		unverified[i] = n.unverifiedBatches(ids)
	}
	fmt.Printf("| a cold batch of %d at a resolver in front of ten countries |  | %.2f s | "+
		"%.2f s of processor time, with the nodes'; %.2f s from the warm nodes, unverified |\n",
		len(ids), median(took), median(used), median(unverified))
}

// unverifiedBatches requests each country's passports directly from its node, without proofs. It returns the seconds until all
// nodes have responded.
func (n *network) unverifiedBatches(ids []registry.ID) float64 {
	byCountry := make(map[registry.Country][]registry.ID)
	for _, id := range ids {
		byCountry[id.Country()] = append(byCountry[id.Country()], id)
	}

	began := time.Now()
	n.RunInParallel(len(n.countries), func(i int) {
		c := n.countries[i]
		n.batch(c.nodes[0], byCountry[c.code])
	})
	return time.Since(began).Seconds()
}

// coldBatch restarts the resolver with an empty directory, and sends the resolver a batch. It returns the batch's latency and the
// CPU time of all servers, both in seconds.
func (n *network) coldBatch(ids []registry.ID) (took, used float64) {
	n.resolver.Kill()
	n.Must(os.RemoveAll(n.Path("resolver")))
	n.resolver.Start()
	n.shows(n.countries[0].vault.id, n.countries[0].vault.url)
	before := n.cpuTime()
	return n.batch(n.resolver, ids).Seconds(), (n.cpuTime() - before).Seconds()
}

// cpuTime returns the total CPU time that all servers have used since they started.
func (n *network) cpuTime() (sum time.Duration) {
	for _, p := range n.processes {
		used, err := p.CPUTime()
		n.Must(err)
		sum += used
	}
	return sum
}
