package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// sample is one round on one node.
type sample struct{ elapsed, processor float64 }

// compare gives two programs the same work by turns, each on its own copy of the registry.
func (r *run) compare() (err error) {
	other, err := measure.StartNode(r.otherProgram, r.otherDir, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, other.Close()) }()

	for _, work := range []struct {
		name, unit string
		round      func(*measure.Node) (sample, error)
	}{
		{"a lookup", "µs", r.lookupRound},
		{"a create in bulk", "µs", r.createRound},
		{"a restart after kill -9", "ms", r.restartRound},
	} {
		means, err := r.byTurns([2]*measure.Node{r.node, other}, work.round)
		if err != nil {
			return err
		}

		ours := means[0]
		theirs := means[1]
		report(work.name+", against the other program", "≤ 1.1 ×",
			fmt.Sprintf("%.2f × the time, %.2f × the processor time", ours.elapsed/theirs.elapsed, ours.processor/theirs.processor),
			fmt.Sprintf("means in %s: %.0f against %.0f; %.0f against %.0f", work.unit, ours.elapsed, theirs.elapsed, ours.processor, theirs.processor))
	}
	return nil
}

// byTurns returns each node's mean. A median would hide the large compactions, which only some rounds have.
func (r *run) byTurns(nodes [2]*measure.Node, round func(*measure.Node) (sample, error)) (means [2]sample, err error) {
	for i := range r.rounds {
		for turn := range nodes {
			which := (i + turn) % len(nodes)
			s, err := round(nodes[which])
			if err != nil {
				return means, err
			}
			means[which].elapsed += s.elapsed / float64(r.rounds)
			means[which].processor += s.processor / float64(r.rounds)
		}
	}
	return means, nil
}

func (r *run) lookupRound(n *measure.Node) (sample, error) {
	perSecond, micros, err := n.Lookups(max(time.Second, r.duration/100))
	return sample{elapsed: 1e6 / perSecond, processor: micros}, err
}

func (r *run) createRound(n *measure.Node) (sample, error) {
	people, err := population.New(r.grown.Country, r.grown.Provider, min(r.grown.Size, 20_000))
	if err != nil {
		return sample{}, err
	}
	c, err := n.Write(people.Size, func(i int) []byte { return people.Passport(i).Create() })
	return sample{elapsed: c.Each(c.Elapsed.Microseconds()), processor: c.Each(c.Processor.Microseconds())}, err
}

func (r *run) restartRound(n *measure.Node) (sample, error) {
	people, err := population.New(r.grown.Country, r.grown.Provider, min(r.grown.Size, 5000))
	if err != nil {
		return sample{}, err
	}
	took, err := n.Restart(people)
	if err != nil {
		return sample{}, err
	}

	used, err := n.Usage()
	return sample{elapsed: float64(took.Milliseconds()), processor: float64(used.Processor.Milliseconds())}, err
}
