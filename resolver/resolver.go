package resolver

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/flight"
)

// Options are the settings of a Resolver. The zero value of each field means its default.
type Options struct {
	// Cache stores answers. It also stores checkpoints and counts (the number of log entries proved for each record), which
	// reveal a fork or a rollback of a log. Default: NewMemory(DefaultAnswers), which is lost on restart.
	Cache Cache

	// MaxAge is the greatest age of a result, measured from its seal: the timestamp that the registry has signed into
	// its log. Default and at most: proof.MaxAge, 5 minutes.
	// An idle registry seals once a minute, so with a MaxAge below a minute, calls often fail with Stale.
	MaxAge time.Duration

	// Refresh is how long an answer is used without asking again. Default 1 minute. If it is negative, no
	// answer is cached; checkpoints and counts still are. An absence is used for at most 2 s.
	Refresh time.Duration

	// Follow names countries whose logs the resolver reads every 2 s, until Close. A cached answer of such a country is dropped
	// as soon as the log shows a change of anything that it depends on, and is otherwise used for up to a day. Its Proof is then that
	// of the newest checkpoint up to which all leaves are verified. Whenever the log cannot tell, Refresh applies as usual.
	// Each country takes up to 80 MB of memory. See Resolver.FollowLag.
	Follow []registry.Country

	// MaxStale is the greatest age of a result during an outage of its country: while asking it fails with
	// Unreachable or Stale. Such a result has Proof.Stale set.
	// Default and at least: MaxAge. At most: LongestStale.
	MaxStale time.Duration

	// Backoff enables a circuit breaker, for servers. A failure is then returned again without a request, for 1 s at first
	// and up to 20 s as it lasts. After three unreachable records in a row, that applies to the whole country.
	// Its cached answers are then returned at once, as stale, while a fetch in the background finds out whether it is back.
	// Callers without a cached answer wait for that probe. Under steady traffic, single lookups wait only 1.25 s for a silent one.
	Backoff bool

	// OnFetch is called each time that a country was asked. failure is nil for a proved answer. It may be
	// nil, and must not block. Of the polls of a followed log, it gets only the failures and the first success after them.
	OnFetch func(country registry.Country, failure *Error)

	// Timeout is how long one node may take for one Resolve, with all its requests. Default 10 s. After 2 s the
	// next node is asked too, unless all nodes are slow, and the first proved answer counts.
	Timeout time.Duration

	// Silence is how long a node may send nothing while a request waits. The answers to other requests count too. With it,
	// Timeout can be generous: a node that is down fails early, and one that is only far away or behind a slow line does not.
	// A request that asks the node to wait gets 10 s more.
	// Default: only Timeout applies.
	Silence time.Duration

	// Transport makes the requests to nodes and witnesses. The default has the settings of client.NewTransport, and opens
	// several connections to a distant node under load. A transport of your own is used as it is: with HTTP/2 it has one
	// connection, which carries little on a line that loses packets.
	Transport http.RoundTripper

	// Now is the clock. Only its wall time counts, so results also age while the machine is suspended. Default: time.Now.
	Now func() time.Time
}

// The defaults of Options.
const (
	DefaultAnswers = 100_000
	DefaultRefresh = time.Minute
	DefaultTimeout = 10 * time.Second
)

// GenerousTimeout is the Options.Timeout of our servers, which also set Options.Silence.
const GenerousTimeout = 30 * time.Second

// LongestStale is the limit for Options.MaxStale.
const LongestStale = 24 * time.Hour

// Resolver resolves identifiers. It is safe for concurrent use.
type Resolver struct {
	trust   Trust
	options Options
	store   *store
	answers *answerCache
	fetcher *fetcher

	searches budget // rate limit on asking all countries for a passport whose country has left the federation
}

// New returns a Resolver. It does no I/O, except that Options.Follow starts to poll in the background.
func New(trust Trust, o Options) *Resolver {
	o.MaxAge = min(cmp.Or(o.MaxAge, proof.MaxAge), proof.MaxAge)
	o.Refresh = cmp.Or(o.Refresh, DefaultRefresh)
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	if o.Cache == nil {
		o.Cache = NewMemory(DefaultAnswers)
	}
	if o.Transport == nil {
		o.Transport = outbound.Failover(client.NewTransport())
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Now = wallClock(o.Now)
	o.MaxStale = min(max(o.MaxStale, o.MaxAge), LongestStale)

	s := newStore(o.Cache)
	runner := flight.NewRunner()
	f := &fetcher{options: o, store: s, runner: runner, countries: newCountries(runner, o.Now)}
	answers := newAnswerCache(trust, f)
	answers.startFollowers()
	return &Resolver{trust: trust, options: o, store: s, fetcher: f, answers: answers}
}

// wallClock strips the monotonic readings from a clock's times, because the monotonic clock stops during a suspend.
func wallClock(now func() time.Time) func() time.Time {
	return func() time.Time { return now().Round(0) }
}

// Close cancels the fetches that continue in the background, and closes the idle connections.
func (r *Resolver) Close() {
	r.fetcher.runner.Close()
	(&http.Client{Transport: r.options.Transport}).CloseIdleConnections()
}

// Resolve returns an active passport or organisation. It tries the nodes in turn, until an answer verifies or the log is
// proved dishonest. The error is an *Error. If nodes fail in different ways, Unverifiable takes precedence over Stale, and
// Stale over Unreachable. When ctx ends, the kind is Unreachable. The fetch then goes on within Options.Timeout, so that
// a retry finds its work done.
func (r *Resolver) Resolve(ctx context.Context, did string) (*Result, error) {
	return r.Find(ctx, did, Query{})
}
