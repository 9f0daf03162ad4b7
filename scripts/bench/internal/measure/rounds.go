package measure

import (
	"slices"
	"time"

	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// Lookups resolves random passports as fast as the node answers. It returns their rate, and the processor time of one in µs.
func (n *Node) Lookups(duration time.Duration) (perSecond, micros float64, err error) {
	before, err := n.Usage()
	if err != nil {
		return 0, 0, err
	}
	result, err := n.Bench("resolve", "--ids", n.Path("ids"), "--conns", 32, "--duration", duration)
	if err != nil {
		return 0, 0, err
	}
	after, err := n.Usage()
	if err != nil {
		return 0, 0, err
	}

	used := after.Processor - before.Processor
	return result.PerSecond, float64(used.Microseconds()) / max(result.Requests, 1), nil
}

// Restart creates these passports, so that the node has writes to replay. Then it kills the node, and returns the time until it
// serves again.
func (n *Node) Restart(people *population.Population) (time.Duration, error) {
	if err := n.SubmitAll(people.Size, func(i int) []byte { return people.Passport(i).Create() }); err != nil {
		return 0, err
	}

	n.Process.Close()
	began := time.Now()
	err := n.Start()
	return time.Since(began), err
}

// Median returns the median of at least one value.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
