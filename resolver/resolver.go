package resolver

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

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

	// MaxStale is the greatest age of a result while its country cannot be reached. Such a result says Stale.
	// Default and at least: MaxAge. At most: LongestStale.
	MaxStale time.Duration

	// Backoff is for servers. With it, a failure is repeated without asking again, for 1 s at first and up to
	// 5 minutes as it lasts. That holds for a whole country once three records in a row were unreachable.
	Backoff bool

	// OnFetch is called each time that a country was asked. failure is nil for a proved answer. It may be
	// nil, and must not block.
	OnFetch func(country registry.Country, failure *Error)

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

// LongestStale is the limit for Options.MaxStale.
const LongestStale = 24 * time.Hour

// Resolver resolves identifiers. It is safe for concurrent use.
type Resolver struct {
	trust     Trust
	options   Options
	absent    *Memory // answers about records that do not exist; a flood of them must not push out the others
	held      held
	first     sync.Map                    // by country: the URL of the node to ask first
	zones     sync.Map                    // by country: followed
	guards    sync.Map                    // by country: *guard
	consulted sync.Map                    // by country: see mayConsult
	versions  [versionSlots]atomic.Uint32 // see Stamp

	forgettings forgettings

	flights singleflight.Group
	flying  sync.RWMutex    // each flight holds it for reading
	life    context.Context // of flights
	end     context.CancelFunc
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
	o.MaxStale = min(max(o.MaxStale, o.MaxAge), LongestStale)
	r := &Resolver{trust: trust, options: o, absent: NewMemory(DefaultAnswers)}
	r.forgettings.seed = maphash.MakeSeed()
	r.life, r.end = context.WithCancel(context.Background())
	return r
}

// Close ends the fetches whose callers have given up, and closes the idle connections.
func (r *Resolver) Close() {
	r.end()
	r.flying.Lock()
	defer r.flying.Unlock()
	(&http.Client{Transport: r.options.Transport}).CloseIdleConnections()
}

// Resolve returns an active passport or organisation. It asks one node after the other, until an answer is
// proved or the log is found to lie. The error is an *Error. If nodes fail in different ways, Unverifiable
// comes before Stale, and Stale before Unreachable. When ctx ends, the kind is Unreachable.
func (r *Resolver) Resolve(ctx context.Context, did string) (*Result, error) {
	return r.Find(ctx, did, Query{})
}

// fetch asks the nodes of a country, and caches the answer.
func (r *Resolver) fetch(ctx context.Context, country registry.Country, id registry.ID, home Registry, q Query) (a *answer,
	_ *Error) {
	began := r.forgettings.turn(id)
	refused, failure := r.ask(ctx, country, home, func(ctx context.Context, l *lookup) (err error) {
		a, err = l.resolve(ctx, id, q)
		return err
	})
	switch cache := r.shelves(country, nil); {
	case failure == nil:
		if a.Refused = refused; r.options.Refresh > 0 && a.Version == nil {
			began.keep(func() { cache.keepAnswer(a, home.Signers) })
		}
	case failure.Kind == Unverifiable || failure.Kind == CacheFailed:
		_ = cache.dropAnswer(id) // the failure says more
	}
	return a, failure
}

// gravity orders the failures of nodes after which the next node is asked.
var gravity = map[Kind]int{Unreachable: 1, Stale: 2, Unverifiable: 3}

// question is what is asked of one node.
type question func(context.Context, *lookup) error

// ask puts a question to one node after the other. refused has the wrong answers before the good one.
func (r *Resolver) ask(ctx context.Context, country registry.Country, home Registry, q question) (refused []error, worst *Error) {
	first := r.firstOf(country, home.Nodes)
	worst = errorf(Unreachable, "no node of country %s is known", country)
	for i, url := range slices.Concat(home.Nodes[first:], home.Nodes[:first]) {
		l := &lookup{Resolver: r, country: country, cache: r.shelves(country, nil), signers: home.Signers, zone: home.Zone,
			transport: cmp.Or(home.Transport, r.options.Transport)}
		err := l.askNode(ctx, url, q)
		if err == nil {
			r.first.Store(country, url)
			return refused, nil
		}
		if ctx.Err() == nil { // the caller may have no time left for a node that works
			r.passOver(country, home.Nodes, first+i)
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

// firstOf returns the index of the node to ask first.
func (r *Resolver) firstOf(country registry.Country, nodes []string) int {
	first, _ := r.first.Load(country)
	return max(0, slices.IndexFunc(nodes, func(url string) bool { return url == first }))
}

// passOver makes later calls begin after the node with this index.
func (r *Resolver) passOver(country registry.Country, nodes []string, i int) {
	r.first.Store(country, nodes[(i+1)%len(nodes)])
}

// askNode puts a question to one node. A node that is behind is asked again, to catch up first.
func (l *lookup) askNode(ctx context.Context, url string, q question) (err error) {
	ctx, cancel := context.WithTimeout(ctx, l.options.Timeout)
	defer cancel()
	for _, how := range []wire.Consistency{"", wire.Linearizable, wire.Linearizable} {
		if l.node, err = client.New(url, client.Options{Transport: l.transport, Timeout: l.options.Timeout,
			Consistency: how, Long: l.guardOf(l.country).takeLong}); err != nil {
			return errorf(Invalid, "%v", err)
		}
		l.histories = map[merkle.Key]*proof.Subject{}
		for err = q(ctx, l); waitedForQuota(ctx, err); {
			err = q(ctx, l)
		}
		if !errors.Is(err, errBehind) {
			break
		}
	}
	return err
}

// waitedForQuota pauses if a node limits the rate of requests, unless that takes longer than ctx allows.
func waitedForQuota(ctx context.Context, err error) bool {
	e, ok := errors.AsType[*registry.Error](err)
	if end, _ := ctx.Deadline(); !ok || e.Kind != registry.Quota || e.RetryAfter <= 0 || e.RetryAfter > time.Until(end) {
		return false
	}
	select {
	case <-time.After(e.RetryAfter):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
