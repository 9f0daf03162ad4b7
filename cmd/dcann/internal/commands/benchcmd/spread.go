package benchcmd

import (
	"context"
	"crypto/rand"
	"sync"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

func newSpreadCommand(a *program.Session) *cobra.Command {
	var f loadFlags
	var p peopleFlags
	var presign int
	var nodes []string
	c := &cobra.Command{
		Use:   "spread --node URL,URL,…",
		Short: "benchmark single writes across several nodes",
		Long: `Works like dcann bench write, but spreads the connections across a cluster's nodes, with one shared
queue of operations. The results are totals for all nodes.`,
		Example:     `  dcann bench spread --node http://127.0.0.1:7401,http://127.0.0.1:7402,http://127.0.0.1:7403`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, _ []string) error {
			if _, err := f.target(a); err != nil {
				return err
			}
			targets, err := newTargets(a, nodes)
			if err != nil {
				return err
			}
			if f.conns < len(targets) {
				return errtag.Usagef("--conns %d is too low: each of the %d nodes needs a connection", f.conns, len(targets))
			}

			if !c.Flags().Changed("seed") {
				p.seed = rand.Text()
			}
			a.Registry = nodes[0]
			people, err := p.people(c.Context(), a, targets[0])
			if err != nil {
				return err
			}

			// All requests carry the first node's name in the Host header. That is harmless: a node uses the header only to
			// decide whether rate limits apply, by checking for a loopback name.
			requests, err := signRequests(c.Context(), people, targets[0], presign, a.Now().Unix())
			if err != nil {
				return err
			}
			queue := &writeQueue{requests: requests}
			a.Say("signed %d operations", presign)
			return show(a, f.spread(c.Context(), targets, queue))
		},
	}

	f.add(c)
	p.add(c)
	c.Flags().IntVar(&presign, "presign", 100_000, "number of operations to sign before timing starts; 2.5 KB each")
	c.Flags().StringSliceVar(&nodes, "node", nil, "base URLs of the nodes")
	cli.RequireFlags(c, "node")
	return c
}

// newTargets parses the base URLs of one or more nodes.
func newTargets(a *program.Session, urls []string) ([]host, error) {
	if len(urls) == 0 {
		return nil, errtag.Usagef("the base URL of at least one node is required")
	}
	targets := make([]host, len(urls))
	for i, url := range urls {
		var err error
		if targets[i], err = parseHost(a, url); err != nil {
			return nil, err
		}
	}
	return targets, nil
}

// The method spread puts the load on all targets at the same time, and returns the sum of their reports.
func (f *loadFlags) spread(ctx context.Context, targets []host, queue *writeQueue) *result {
	parts := make([]*result, len(targets))
	var all sync.WaitGroup
	for i, target := range targets {
		conns := f.conns / len(targets)
		if i < f.conns%len(targets) {
			conns++
		}
		load := loadRun{target: target, conns: conns, duration: f.duration, rate: f.rate / float64(len(targets)),
			requests: queue.share(len(targets)), worker: func(int) sender { return writeWorker{queue} }}
		all.Go(func() { parts[i] = load.run(ctx) })
	}
	all.Wait()
	return sumReports(parts)
}

// sumReports merges the results of concurrent loads. The merged result has the longest of their durations.
func sumReports(parts []*result) *result {
	total := newResult()
	for _, p := range parts {
		total.Seconds = max(total.Seconds, p.Seconds)
		total.Requests += p.Requests
		total.Items += p.Items
		total.Bytes += p.Bytes
		total.latency.Merge(p.latency)
		for kind, n := range p.Errors {
			total.Errors[kind] += n
		}
	}

	total.PerSecond = float64(total.Requests) / total.Seconds
	total.ItemsPerS = float64(total.Items) / total.Seconds
	micros := func(q float64) float64 { return float64(total.latency.ValueAtPercentile(100*q)) / 1e3 }
	total.P50Micros = micros(0.5)
	total.P90Micros = micros(0.9)
	total.P99Micros = micros(0.99)
	total.P999Micros = micros(0.999)
	total.MaxMicros = micros(1)
	return total
}
