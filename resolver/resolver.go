package resolver

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Options are the settings of a Resolver. The zero value of each field means its default.
type Options struct {
	// Cache keeps answers, and what was proved. Default: NewMemory(DefaultAnswers), which a restart forgets.
	Cache Cache

	// MaxAge is the greatest age of a result, from its seal on. Default and at most: proof.MaxAge, 5 minutes.
	// An idle registry seals once a minute, so with less than that, answers are often Stale.
	MaxAge time.Duration

	// Refresh is how long an answer is used without asking again. Default 1 minute. If it is negative, no
	// answer is cached; checkpoints and counts still are.
	Refresh time.Duration

	// Timeout is how long one node may take for one Resolve, with all its requests. Default 10 s.
	Timeout time.Duration

	// Transport makes the requests to nodes and witnesses. Default: that of client.NewTransport.
	Transport http.RoundTripper

	// Now is the clock. Default: time.Now.
	Now func() time.Time
}

// The defaults of Options.
const (
	DefaultAnswers = 100_000
	DefaultRefresh = time.Minute
	DefaultTimeout = 10 * time.Second
)

// Resolver resolves identifiers. It is safe for concurrent use, and runs no goroutine between calls.
type Resolver struct {
	trust   Trust
	options Options
	cache   shelves
	held    held
	first   sync.Map // by country: the URL of the node that gave the last good answer
	zones   sync.Map // by country: followed
}

// New returns a Resolver. It does no I/O.
func New(trust Trust, o Options) *Resolver {
	o.MaxAge = min(cmp.Or(o.MaxAge, proof.MaxAge), proof.MaxAge)
	o.Refresh, o.Timeout = cmp.Or(o.Refresh, DefaultRefresh), cmp.Or(o.Timeout, DefaultTimeout)
	if o.Cache == nil {
		o.Cache = NewMemory(DefaultAnswers)
	}
	if o.Transport == nil {
		o.Transport = client.NewTransport()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Resolver{trust: trust, options: o, cache: shelves{o.Cache}}
}

// Close closes the idle connections.
func (r *Resolver) Close() { (&http.Client{Transport: r.options.Transport}).CloseIdleConnections() }

// Resolve returns an active passport or organisation. It asks one node after the other, until an answer is
// proved or the log is found to lie. The error is an *Error. If nodes fail in different ways, Unverifiable
// comes before Stale, and Stale before Unreachable. When ctx ends, the kind is Unreachable.
func (r *Resolver) Resolve(ctx context.Context, did string) (*Result, error) {
	id, err := registry.ParseID(did)
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}
	home, err := r.trust.Registry(ctx, id.Country())
	if err != nil {
		return nil, classify(err)
	}
	a := r.cached(id, home, r.options.Refresh)
	if a == nil {
		if a, err = r.fetch(ctx, id, home); err != nil {
			return nil, err
		}
	}
	a.Proof.ZoneStale = home.Zone != nil && home.Zone.Stale
	return a.outcome()
}

// fetch asks the nodes, and caches the answer. If none can be reached, a cached one that is young enough will
// do.
func (r *Resolver) fetch(ctx context.Context, id registry.ID, home Registry) (a *answer, _ error) {
	refused, failure := r.ask(ctx, id.Country(), home, func(ctx context.Context, l *lookup) (err error) {
		a, err = l.resolve(ctx, id)
		return err
	})
	switch {
	case failure == nil:
		if a.Refused = refused; r.options.Refresh > 0 {
			r.cache.keepAnswer(a, home.Signers)
		}
		return a, nil
	case failure.Kind != Unreachable:
		r.cache.dropAnswer(id)
	default:
		if a := r.cached(id, home, r.options.MaxAge); a != nil {
			return a, nil
		}
	}
	return nil, failure
}

// cached returns the answer that was fetched at most so long ago, or nil if there is none that still holds.
func (r *Resolver) cached(id registry.ID, home Registry, within time.Duration) *answer {
	if r.options.Refresh < 0 || r.compareZones(id.Country(), home.Zone) != nil {
		return nil
	}
	a, now := r.cache.answer(id, home.Signers), r.options.Now()
	if a == nil || now.Sub(a.fetched) >= within || now.Before(a.fetched) ||
		now.Sub(a.Proof.AsOf.Millis().Time()) > r.options.MaxAge {
		return nil
	}
	return a
}

// gravity orders the failures of nodes after which the next node is asked.
var gravity = map[Kind]int{Unreachable: 1, Stale: 2, Unverifiable: 3}

// question is what is asked of one node.
type question func(context.Context, *lookup) error

// ask puts a question to one node after the other. refused has the wrong answers before the good one.
func (r *Resolver) ask(ctx context.Context, country registry.Country, home Registry, q question) (refused []error, worst *Error) {
	last, _ := r.first.Load(country)
	first := max(0, slices.IndexFunc(home.Nodes, func(url string) bool { return url == last }))
	worst = errorf(Unreachable, "no node of country %s is known", country)
	for _, url := range slices.Concat(home.Nodes[first:], home.Nodes[:first]) {
		l := &lookup{Resolver: r, country: country, signers: home.Signers, zone: home.Zone,
			transport: cmp.Or(home.Transport, r.options.Transport)}
		err := l.askNode(ctx, url, q)
		if err == nil {
			r.first.Store(country, url)
			return refused, nil
		}
		e := classify(err)
		if e.Lie != nil && e.Lie.Evidence.Claim != audit.Clock || gravity[e.Kind] == 0 {
			return nil, e
		}
		if !strings.Contains(e.Detail, url) {
			e.Detail = "node " + url + ": " + e.Detail
		}
		if e.Kind == Unverifiable {
			refused = append(refused, e)
		}
		if gravity[e.Kind] >= gravity[worst.Kind] {
			worst = e
		}
	}
	return nil, worst
}

// askNode puts a question to one node. A node that is behind is asked again, to catch up first.
func (l *lookup) askNode(ctx context.Context, url string, q question) (err error) {
	ctx, cancel := context.WithTimeout(ctx, l.options.Timeout)
	defer cancel()
	for _, how := range []wire.Consistency{"", wire.Linearizable, wire.Linearizable} {
		if l.node, err = client.New(url, client.Options{Transport: l.transport, Timeout: l.options.Timeout,
			Consistency: how}); err != nil {
			return errorf(Invalid, "%v", err)
		}
		l.histories = map[merkle.Key]*proof.Subject{}
		if err = q(ctx, l); !errors.Is(err, errBehind) {
			break
		}
	}
	return err
}
