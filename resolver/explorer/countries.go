package explorer

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/resolver"
)

// country describes one country. If there is no root zone, only Code is known.
type country struct {
	Code              registry.Country
	Operator, Contact string
	Period            federation.Period
	Health            health
}

// health describes whether a country's registry currently returns verifiable responses.
type health struct {
	Tone, Label, Sentence string
	Proof                 resolver.Proof // zero unless the registry is healthy
}

func (e *Explorer) countries() (all []country) {
	if z := e.config.Zone(); z != nil {
		for _, c := range z.Countries.Countries {
			all = append(all, country{Code: c.Code, Operator: c.Operator, Contact: c.Contact, Period: c.Status})
		}
		return all
	}
	for _, code := range e.config.Countries() {
		all = append(all, country{Code: code})
	}
	return all
}

func (e *Explorer) country(code string) (country, bool) {
	for _, c := range e.countries() {
		if strings.EqualFold(string(c.Code), code) {
			return c, true
		}
	}
	return country{}, false
}

func (e *Explorer) overview(ctx context.Context) page {
	all := e.countries()
	var work sync.WaitGroup
	for i := range all {
		work.Go(func() { all[i].Health = e.healthOf(ctx, all[i]) })
	}
	work.Wait()
	return page{template: "overview", Title: "Countries", Content: struct {
		Countries []country
		Basis     string
	}{all, e.trustSource()}}
}

// healthOf returns a country's health. It omits the resolver's error text, which may contain private addresses.
func (e *Explorer) healthOf(ctx context.Context, c country) health {
	return e.health.get(ctx, c.Code, func(ctx context.Context) health {
		p, _, err := e.config.Resolver.Inspect(ctx, c.Code)
		switch {
		case err == nil:
			return health{"good", "Responding", "Its responses are verified.", p}
		case c.Period.Status == federation.Left:
			return health{Tone: "plain", Label: "Left the network", Sentence: "This country is no longer part of the network."}
		case errors.Is(err, resolver.Suspended):
			return health{Tone: "danger", Label: "Suspended", Sentence: "The federation's board has suspended this registry, so its responses are rejected."}
		case errors.Is(err, resolver.Unverifiable):
			return health{Tone: "danger", Label: "Unverifiable", Sentence: "This registry is sending invalid proofs, so its responses are rejected."}
		}
		return health{Tone: "warning", Label: "No recent proof",
			Sentence: "Either its nodes aren't responding, or its latest checkpoint is too old or is missing witness signatures."}
	})
}

// queryAnyNode runs a callback against a country's nodes, and returns the first successful result. The requests are hedged: if a
// node stalls, queryAnyNode also tries the next node. It keeps waiting for the stalled node too, since all nodes may be slow.
// Several calls of the callback can therefore run at once.
func queryAnyNode[V any](ctx context.Context, e *Explorer, c country,
	ask func(context.Context, *client.Client, resolver.Registry) (V, error)) (none V, _ error) {
	r, err := e.config.Trust.Registry(ctx, c.Code)
	if err != nil {
		return none, err
	}
	if r.Transport == nil {
		r.Transport = e.config.Transport
	}

	results := make([]V, len(r.Nodes))
	errs := make([]error, len(r.Nodes))
	winner := stall.TryNodesWithHedging(ctx, len(r.Nodes), 0, func(ctx context.Context, i int, _ func()) (settled bool) {
		node, err := client.New(r.Nodes[i], client.Options{Transport: r.Transport})
		if err != nil {
			errs[i] = err
			return false
		}
		results[i], errs[i] = ask(ctx, node, r)
		return errs[i] == nil || errors.Is(errs[i], registry.Invalid)
	})
	if winner < 0 {
		return none, errors.Join(errs...)
	}
	return results[winner], errs[winner]
}
