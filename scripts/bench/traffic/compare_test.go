//go:build e2e && linux

package traffic

import (
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// work is one kind of load in a comparison.
type work struct {
	name    string
	figures []string                               // the names of the values that a round measures; lower is better
	round   func(*measure.Node) ([]float64, error) // returns one value for each name in the "figures" field
}

// compare runs the same workloads on two dcann binaries in alternation, each with its own copy of the registry.
func (r *run) compare() (err error) {
	other := measure.StartNode(sitetest.NewWithDefaultSettings(r.b, *otherProgram), *otherDir, *memoryMiB)
	nodes := [2]*measure.Node{r.node, other}
	if min(r.node.MemoryMiB, other.MemoryMiB) != *memoryMiB {
		return errors.New("the nodes' memory cannot be limited: run this as root, or without a limit")
	}
	r.otherGrown, err = population.Load(other.FilePath("population"))
	if err != nil {
		return err
	}

	for _, n := range nodes {
		if _, err := n.MeasureLookups(r.roundTime()); err != nil { // warms the caches
			return err
		}
	}
	mixed := fmt.Sprintf("%d lookups beside %d writes a second", measure.MixedLookupsPerSecond, measure.MixedWritesPerSecond)

	for _, w := range []work{
		{"a lookup", []string{"µs", "µs of processor time", "bytes allocated"}, r.lookupRound},
		{mixed, []string{"median in µs", "p99 in µs"}, r.mixedRound},
		{"a create in bulk", []string{"µs", "µs of processor time", "bytes to tables"}, r.createRound},
		{"a restart after kill -9", []string{"ms", "ms of processor time"}, r.restartRound},
	} {
		if err := r.byTurns(nodes, w); err != nil {
			return err
		}
	}
	return nil
}

// byTurns runs w on both nodes in alternation, and reports the means. A median would hide the large compactions, which occur only
// in some rounds.
func (r *run) byTurns(nodes [2]*measure.Node, w work) error {
	means := make([][2]float64, len(w.figures))
	for i := range *rounds {
		for turn := range nodes {
			which := (i + turn) % len(nodes)
			values, err := w.round(nodes[which])
			if err != nil {
				return err
			}

			log.Printf("  %s, program %d: %.0f", w.name, which+1, values)
			for figure, value := range values {
				means[figure][which] += value / float64(*rounds)
			}
		}
	}

	for figure, mean := range means {
		report(w.name+", against the other program: "+w.figures[figure], "≤ 1.1 ×",
			fmt.Sprintf("%.2f ×", mean[0]/mean[1]), fmt.Sprintf("means: %.0f against %.0f", mean[0], mean[1]))
	}
	return nil
}

func (r *run) grownAt(n *measure.Node) *population.Population {
	if n == r.node {
		return r.grown
	}
	return r.otherGrown
}

func (r *run) roundTime() time.Duration { return max(time.Second, *duration/100) }

func (r *run) lookupRound(n *measure.Node) ([]float64, error) {
	cost, err := n.MeasureLookups(r.roundTime())
	return []float64{1e6 / cost.PerSecond, cost.Micros, cost.Allocated}, err
}

// mixedRound runs a round of lookups and writes. It is longer than the other rounds, so that it includes several garbage
// collections and a flush. It waits for the resulting compactions, which would otherwise disturb the other node's round.
func (r *run) mixedRound(n *measure.Node) ([]float64, error) {
	mixed, err := n.MeasureMixedLoad(r.grownAt(n), 3*r.roundTime())
	if err != nil {
		return nil, err
	}
	log.Printf("    the machine was %.0f%% idle", mixed.IdlePercent)

	err = n.AwaitCompactions()
	return []float64{mixed.Lookups.P50Micros, mixed.Lookups.P99Micros}, err
}

func (r *run) createRound(n *measure.Node) ([]float64, error) {
	grown := r.grownAt(n)
	people, err := population.New(grown.Country, grown.Provider, min(grown.Size, 20_000))
	if err != nil {
		return nil, err
	}
	c, err := n.MeasureBatchWrites(people.Size, people.SignedCreateOperation)
	return []float64{c.PerWrite(c.Elapsed.Microseconds()), c.PerWrite(c.CPUTime.Microseconds()), c.PerWrite(c.TableBytes)}, err
}

func (r *run) restartRound(n *measure.Node) ([]float64, error) {
	grown := r.grownAt(n)
	people, err := population.New(grown.Country, grown.Provider, min(grown.Size, 5000))
	if err != nil {
		return nil, err
	}
	took, err := n.MeasureRestart(people)
	if err != nil {
		return nil, err
	}

	used, err := n.ResourceUsage()
	return []float64{float64(took.Milliseconds()), float64(used.CPUTime.Milliseconds())}, err
}
