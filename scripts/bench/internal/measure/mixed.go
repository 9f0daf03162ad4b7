package measure

import (
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// LookupsPerWrite is the mix of the load under which latency is measured.
const LookupsPerWrite = 5

// Mixed is the result of lookups beside single creates.
type Mixed struct {
	Lookups         BenchResult
	WritesPerSecond float64
}

// HalfLoad returns the writes a second of a mixed load that is half of what the node can serve. Near its limit, a node's
// latency would show only the length of its queues. like gives the country and the provider of the new passports.
func (n *Node) HalfLoad(like *population.Population, duration time.Duration) (int, error) {
	if _, err := n.Lookups(duration / 2); err != nil { // fills the caches
		return 0, err
	}
	lookups, err := n.Lookups(duration)
	if err != nil {
		return 0, err
	}

	people, err := population.New(like.Country, like.Provider, int(1000*duration.Seconds()))
	if err != nil {
		return 0, err
	}
	const unlimited = 1e9
	cost, err := n.CostOf(people.Size, func() error { return n.SubmitAtRate(people.Size, unlimited, people.Create) })
	if err != nil {
		return 0, err
	}

	return halfLoad(lookups.PerSecond, float64(cost.Writes)/cost.Elapsed.Seconds()), nil
}

// halfLoad takes the highest rates of lookups alone and of writes alone. At the rate that it returns, the shares of both add up
// to a half.
func halfLoad(maxLookups, maxWrites float64) int {
	secondsPerWrite := 1/maxWrites + LookupsPerWrite/maxLookups
	return max(1, int(0.5/secondsPerWrite))
}

// LookupsBesideWrites sends writeRate creates a second, and LookupsPerWrite random lookups for each.
func (n *Node) LookupsBesideWrites(like *population.Population, writeRate int, duration time.Duration) (Mixed, error) {
	people, err := population.New(like.Country, like.Provider, int(float64(writeRate)*duration.Seconds()))
	if err != nil {
		return Mixed{}, err
	}

	var writer errgroup.Group
	var writing time.Duration
	writer.Go(func() error {
		began := time.Now()
		err := n.SubmitAtRate(people.Size, writeRate, people.Create)
		writing = time.Since(began)
		return err
	})

	lookups, lookupErr := n.Bench("resolve", "--ids", n.Path("ids"), "--rate", LookupsPerWrite*writeRate, "--duration", duration)
	writeErr := writer.Wait()
	if err := errors.Join(lookupErr, writeErr); err != nil {
		return Mixed{}, err
	}
	return Mixed{Lookups: lookups, WritesPerSecond: float64(people.Size) / writing.Seconds()}, nil
}
