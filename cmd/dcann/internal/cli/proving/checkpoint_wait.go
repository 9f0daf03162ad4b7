package proving

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// Before a command resolves a list, it waits once for each country's next checkpoint, so that the results include very recent
// changes. A command that resolves a single record sends the same request without waiting, only to open the connection early.
//
// The wait is only a convenience, and the response is ignored. If the request fails, the next lookup contacts the same nodes, and
// reports the cause. A timeout is the only failure that matters: after a timeout, a proof of absence may be out of date.

// checkpointWait tracks the wait for one country's next checkpoint.
type checkpointWait struct {
	done     chan struct{} // closed when the wait ends; read timedOut only after that
	timedOut bool
}

// awaitCheckpoint blocks until a country has published its newest changes. It returns false on a timeout, or if ctx ends. It
// returns an error only for a problem with the trust file, the root zone or the TLS settings.
func (p *VerifyingResolver) awaitCheckpoint(ctx context.Context, country registry.Country) (inTime bool, _ error) {
	wait, err := p.beginCheckpointWait(ctx, p.trust, country)
	if err != nil {
		return false, err
	}

	select {
	case <-wait.done:
		return !wait.timedOut, nil
	case <-ctx.Done():
		return false, nil
	}
}

// beginCheckpointWait returns the wait for a country, starting it if necessary.
func (p *VerifyingResolver) beginCheckpointWait(ctx context.Context, trust resolver.Trust, country registry.Country) (*checkpointWait, error) {
	if known, ok := p.CheckpointWaits.Load(country); ok {
		return known.(*checkpointWait), nil
	}

	home, err := trust.Registry(ctx, country)
	if err != nil {
		return nil, err
	}
	nodes, err := p.checkpointClient(home)
	if err != nil {
		return nil, err
	}

	wait := &checkpointWait{done: make(chan struct{})}
	if known, loaded := p.CheckpointWaits.LoadOrStore(country, wait); loaded {
		return known.(*checkpointWait), nil
	}

	p.session.Network().Go(func(ctx context.Context) {
		defer close(wait.done)
		ctx, cancel := context.WithTimeout(ctx, p.checkpointTimeout(len(home.Nodes)))
		defer cancel()

		// Ask for the proof of the zero key. That proof is small, and reveals nothing about the command.
		var noSubject merkle.Key
		_, err := nodes.SubjectBundle(ctx, noSubject, p.forList)
		wait.timedOut = err != nil && ctx.Err() != nil
	})
	return wait, nil
}

// checkpointClient returns a client that tries one more node after every 2 s without a response. If there is only one URL, the
// client tries that URL twice, because a load balancer at the URL may have lost the first request. The second request uses the
// same connection, because the first request is often just slow and the connection still works.
func (p *VerifyingResolver) checkpointClient(home resolver.Registry) (*client.Client, error) {
	transport, err := p.session.Network().Transport()
	if err != nil {
		return nil, err
	}

	urls := home.Nodes
	if len(urls) == 1 {
		urls = slices.Repeat(urls, 2)
	}
	return client.New(strings.Join(urls, ","), client.Options{Transport: cmp.Or(home.Transport, transport), Consistency: wire.Linearizable})
}

// checkpointTimeout returns how long a command waits for the newest changes to be published. In a busy country with distant
// witnesses, publishing takes several seconds. A node gives up after wire.MaxWait. A short --timeout shortens the wait.
func (p *VerifyingResolver) checkpointTimeout(nodes int) time.Duration {
	minority := time.Duration(nodes / 2) // this many nodes may be unresponsive
	atLeast := 3*time.Second + minority*stall.HedgeDelay
	return max(atLeast, min(cmp.Or(p.session.Timeout, wire.MaxWait), wire.MaxWait))
}
