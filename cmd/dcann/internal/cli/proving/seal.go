package proving

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/plumbing/silence"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file waits once for the next checkpoint of each country, so that a change made a moment ago is found.

// sealWait is the wait for one country.
type sealWait struct {
	done   chan struct{} // closed once inTime is set
	inTime bool
}

// awaitSeal returns when a country has published its newest changes. It returns false on a timeout.
func (p *Prover) awaitSeal(ctx context.Context, country registry.Country) bool {
	home, _ := p.trust.Registry(ctx, country)
	wait := p.beginSealWait(country, home)

	select {
	case <-wait.done:
		return wait.inTime
	case <-ctx.Done():
		return false
	}
}

// beginSealWait returns the wait for a country, and starts it if there is none.
func (p *Prover) beginSealWait(country registry.Country, home resolver.Registry) *sealWait {
	wait := &sealWait{done: make(chan struct{})}
	if known, loaded := p.Waited.LoadOrStore(country, wait); loaded {
		return known.(*sealWait)
	}

	transport, _ := p.session.Network().Transport() // NewWithBackoff reports the error
	options := client.Options{Transport: cmp.Or(home.Transport, transport), Consistency: wire.Linearizable}

	p.session.Network().Go(func(ctx context.Context) {
		defer close(wait.done)
		ctx, cancel := context.WithTimeout(ctx, p.sealTimeout(len(home.Nodes)))
		defer cancel()

		if c, err := client.New(strings.Join(home.Nodes, ","), options); err == nil {
			_, _ = c.SubjectBundle(ctx, merkle.Key{}, true) // the resolver reports what is wrong with a node
		}
		wait.inTime = ctx.Err() == nil
	})
	return wait
}

// sealTimeout returns how long a command waits for the newest changes to be published. In a busy country with distant witnesses,
// that takes several seconds. A node gives up after wire.MaxWait. A short --timeout shortens the wait.
func (p *Prover) sealTimeout(nodes int) time.Duration {
	minority := time.Duration(nodes / 2) // so many nodes may be silent
	atLeast := 3*time.Second + minority*silence.Patience
	return max(atLeast, min(cmp.Or(p.session.Timeout, wire.MaxWait), wire.MaxWait))
}
