package measure

import (
	"slices"
	"time"

	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// LookupCost is the result of MeasureLookups.
type LookupCost struct {
	PerSecond float64
	Micros    float64 // the node's CPU time per lookup, in microseconds
	Allocated float64 // bytes that the node allocates per lookup
}

const allocatedMetric = "go_memstats_alloc_bytes_total"

// MeasureLookups resolves random passports as fast as the node responds, and returns the rate and cost.
func (n *Node) MeasureLookups(duration time.Duration) (LookupCost, error) {
	allocatedBefore, err := n.ReadMetric(allocatedMetric)
	if err != nil {
		return LookupCost{}, err
	}
	before, err := n.ResourceUsage()
	if err != nil {
		return LookupCost{}, err
	}

	result, err := n.RunDcannBench("resolve", "--ids", n.FilePath("ids"), "--conns", 32, "--duration", duration)
	if err != nil {
		return LookupCost{}, err
	}

	after, err := n.ResourceUsage()
	if err != nil {
		return LookupCost{}, err
	}
	allocatedAfter, err := n.ReadMetric(allocatedMetric)
	if err != nil {
		return LookupCost{}, err
	}

	used := after.CPUTime - before.CPUTime
	count := max(result.Requests, 1)
	return LookupCost{
		PerSecond: result.PerSecond,
		Micros:    float64(used.Microseconds()) / count,
		Allocated: (allocatedAfter - allocatedBefore) / count,
	}, nil
}

// MeasureRestart creates these passports, so that the node has writes to replay. Then it kills and restarts the node, and returns
// the time until it is ready again.
func (n *Node) MeasureRestart(people *population.Population) (time.Duration, error) {
	if err := n.SubmitAll(people.Size, people.SignedCreateOperation); err != nil {
		return 0, err
	}

	n.Process.Kill()
	began := time.Now()
	n.Start()
	return time.Since(began), nil
}

// Median returns the median of values, which must not be empty.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
