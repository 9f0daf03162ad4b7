package explorer

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/resolver"
)

// country has only its code without a root zone.
type country struct {
	Code              registry.Country
	Operator, Contact string
	Period            federation.Period
	Health            health
}

// health is whether a country proves its answers now.
type health struct {
	Tone, Label, Sentence string
	Proof                 resolver.Proof // zero unless it is healthy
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
	}{all, e.basis()}}
}

// healthOf leaves out the resolver's own words: they may name addresses that are not public.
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

// atANode calls ask for one node of a country after the other, until it succeeds.
func (e *Explorer) atANode(ctx context.Context, c country, ask func(*client.Client, resolver.Registry) error) error {
	r, err := e.config.Trust.Registry(ctx, c.Code)
	if err != nil {
		return err
	}
	if r.Transport == nil {
		r.Transport = e.config.Transport
	}

	for _, url := range r.Nodes {
		var node *client.Client
		if node, err = client.New(url, client.Options{Transport: r.Transport, Timeout: 2 * time.Second}); err != nil {
			return err
		}
		err = ask(node, r)
		if err == nil || errors.Is(err, registry.Invalid) {
			break
		}
	}
	return err
}
