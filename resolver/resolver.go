package resolver

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/flight"
)

// Options are the settings of a Resolver. The zero value of each field means its default.
type Options struct {
	// Cache stores answers. It also stores checkpoints and the number of log entries proved for each record. The resolver uses
	// both to detect a fork or a rollback of a log. The default is NewMemory(DefaultAnswers), whose contents are lost on restart.
	Cache Cache

	// ExclusiveCache promises that no other Resolver or process writes to Cache. The resolver then compares each new checkpoint
	// with the stored one only once, instead of on every lookup. A nil Cache implies ExclusiveCache.
	ExclusiveCache bool

	// MaxAge is the maximum age of a result, measured from its seal: the timestamp that the registry has signed into its log. The
	// default is proof.MaxAge, 5 minutes, which is also the upper limit. An idle registry adds a seal once a minute, so with a
	// MaxAge below a minute, calls often fail with Stale.
	MaxAge time.Duration

	// Refresh is the TTL of cached answers. Default: 1 minute. If it is negative, no answers are cached, but
	// checkpoints and counts still are. A proof of absence is cached for at most 2 s.
	Refresh time.Duration

	// Follow lists the countries whose logs the resolver polls every 2 s, until Close. A cached answer from such a country is
	// dropped as soon as the log shows a change to anything that the answer depends on. Without such a change, the answer is used
	// for up to a day. Its Proof then names the newest checkpoint whose leaves are all verified. If the log cannot show whether
	// an answer is current, Refresh applies as usual. Each country takes up to 110 MB of memory. See Resolver.FollowLag and
	// Resolver.Changes.
	Follow []registry.Country

	// FollowListed replaces Follow if it is not nil. Use it for a list that can change, such as the countries in the root zone.
	// The resolver calls it every 2 s, or more often while the list is empty.
	FollowListed func() []registry.Country

	// MaxStale is the maximum age of a result during an outage, that is, while requests to its country fail with
	// Unreachable or Stale. Such a result has Proof.Stale set. The default and minimum is MaxAge. The maximum is
	// LongestStale.
	MaxStale time.Duration

	// Backoff enables a circuit breaker, for use in servers. After a lookup fails, the resolver returns the same error without
	// sending a new request. This backoff lasts 1 s at first, and grows to 20 s if the failure persists.
	//
	// After three records in a row are unreachable, the backoff applies to the whole country. The country's cached answers are
	// then returned at once, marked as stale, while a background fetch probes the country. Callers without a cached answer wait
	// for that probe. If the breaker has recently rejected a fetch, the outage probably continues. In that case, a lookup outside
	// a Batch gives up after 1.25 s if the probe gets no response.
	Backoff bool

	// OnFetch, if not nil, is called after each fetch from a country. The failure argument is nil if the answer was proved. For a
	// followed log, OnFetch is called only for failed reads of the log and for the first success after them. OnFetch must not
	// block.
	OnFetch func(country registry.Country, failure *Error)

	// Timeout limits the time that one Resolve spends on one node, across all requests. Default: 10 s. After 2 s the
	// next node is queried in parallel, unless all nodes are slow. The first proved answer wins.
	Timeout time.Duration

	// Silence is an idle timeout: how long a node may send nothing while a request waits. Data for any request to that node
	// resets the timer. With Silence set, Timeout can be generous: a node that is down fails early, but a distant node or a slow
	// link does not. For a node that is slow or has timed out, the idle timeout grows up to fivefold, but not beyond 10 s. If a
	// request asks the node to wait, its idle timeout is 10 s longer. By default, only Timeout applies.
	Silence time.Duration

	// Transport sends the requests to nodes and witnesses. The default has the settings of client.NewTransport, and under load it
	// opens several connections to a distant node. A custom transport is used unchanged. With HTTP/2, a custom transport
	// therefore has a single connection, which is slow on a link with packet loss.
	Transport http.RoundTripper

	// Now is the clock. Only its wall time is used, so results also age while the machine is suspended. Default: time.Now.
	Now func() time.Time
}

// The defaults of Options.
const (
	DefaultAnswers = 100_000
	DefaultRefresh = time.Minute
	DefaultTimeout = 10 * time.Second
)

// GenerousTimeout is the Options.Timeout that DCANN's servers use. It can be long because they also set Options.Silence, which
// detects an unresponsive node early.
const GenerousTimeout = 30 * time.Second

// LongestStale is the largest allowed value of Options.MaxStale.
const LongestStale = 24 * time.Hour

// Resolver resolves identifiers. It is safe for concurrent use.
type Resolver struct {
	trust   Trust
	options Options
	store   *store
	answers *answerCache
	fetcher *fetcher

	// The field "searches" limits the rate of the requests that search all countries for a passport: see search.go.
	searches budget
}

// New returns a Resolver. It does no I/O, except that Options.Follow starts to poll in the background.
func New(trust Trust, o Options) *Resolver {
	o.MaxAge = min(cmp.Or(o.MaxAge, proof.MaxAge), proof.MaxAge)
	o.Refresh = cmp.Or(o.Refresh, DefaultRefresh)
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	if o.Cache == nil {
		o.Cache = NewMemory(DefaultAnswers)
		o.ExclusiveCache = true
	}
	if o.Transport == nil {
		o.Transport = outbound.WrapWithFailover(client.NewTransport())
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Now = wallClock(o.Now)
	o.MaxStale = min(max(o.MaxStale, o.MaxAge), LongestStale)

	s := newStore(o.Cache, o.ExclusiveCache)
	runner := flight.NewRunner()
	f := &fetcher{options: o, store: s, runner: runner, countries: newCountries(runner, o.Now), followers: newFollowers(),
		historyCache: newHistoryCache(sharedHistoryBytes, passportHistoryBytes)}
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

// Resolve returns an active passport or organisation. It tries the nodes in turn, until an answer verifies or the log is proved
// dishonest. The error is an *Error. If nodes fail in different ways, Unverifiable takes precedence over Stale, and Stale over
// Unreachable. When ctx ends, the kind is Unreachable. The fetch then continues in the background, within Options.Timeout, so
// that a retry can use its result.
func (r *Resolver) Resolve(ctx context.Context, did string) (*Result, error) {
	return r.Find(ctx, did, Query{})
}
