package lookup

import (
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Limits are the rate limits and concurrency budgets for clients. They are kept only in memory.
type Limits struct {
	limit.ClientIdentifier

	Requests, Creations *limit.RateLimiter // nil: no limit
	Scrapes             *limit.RateLimiter // for /metrics, which is more expensive than other reads
	// networks holds the per-network creation quotas. The first one that covers a client's address applies instead of Creations.
	networks []networkQuota

	// These budgets limit what the requests in flight may use at a time. In order: bytes of memory, event streams, batches of
	// operations, batches of identifiers, and expensive responses (pages).
	Memory, Streams, Batches, Resolves, Pages *limit.ResourceBudget
}

// The rate and the burst at which one address may read /metrics.
const (
	ScrapesPerSecond = 2
	ScrapeBurst      = 20
)

func newLimits(c Config, m *metrics) *Limits {
	l := &Limits{
		ClientIdentifier: limit.ClientIdentifier{Proxies: c.TrustedProxies, LoopbackToo: c.LimitLoopback},
		Scrapes:          limit.NewRateLimiter(ScrapesPerSecond, ScrapeBurst),
		Memory:           newBudget(m, "memory", "responses", c.MemoryBytes, c.MemoryBytes),
		Streams:          newBudget(m, "streams", "streams of events and requests for changes", int64(c.MaxStreams), wire.MaxStreamsPerAddress),
		Batches:          newBudget(m, "batches", "batches of operations", limit.UnlimitedTotal, wire.MaxBatchesPerAddress),
		Pages:            newBudget(m, "pages", "pages of histories or organisations", limit.UnlimitedTotal, wire.MaxPagesPerAddress),
		Resolves:         newBudget(m, "resolves", "batches of identifiers", limit.UnlimitedTotal, wire.MaxResolvesPerAddress),
	}

	if n := c.RequestsPerSecond; n > 0 {
		perSecond := float64(n)
		burst := float64(2 * n)
		l.Requests = limit.NewRateLimiter(perSecond, burst)
	}
	l.Creations = hourlyRates(c.CreationsPerHour)
	l.networks = newNetworkQuotas(c.CreationsByNetwork)
	return l
}

// The method request deducts n requests from the client's rate limit. If the limit is exceeded, the error's kind is Quota.
func (l *Limits) request(from limit.ClientSource, n float64) error {
	if wait := l.Requests.Take(from, n, time.Now()); wait > 0 {
		return &registry.Error{Kind: registry.Quota, RetryAfter: wait, Cause: cause.RateLimit,
			Detail: "too many requests from this address: see requestsPerSecond at /.well-known/dcann-registry"}
	}
	return nil
}

// ChargeForExtraWork charges a client's rate limit for expensive work, as if the client had sent "count" more requests. The work
// was already accepted, so the charge must not fail. It is therefore made with a negative Refund, rather than with Take.
func (l *Limits) ChargeForExtraWork(client limit.ClientSource, count int) {
	l.Requests.Refund(client, -float64(count), time.Now())
}

// ChargeCreationQuota counts one new record against the client's limit. If no record was created after all, the caller must call
// the returned function. The error's kind is Quota.
func (l *Limits) ChargeCreationQuota(r *http.Request) (refund func(), err error) {
	from := l.Identify(r)
	addr, _ := l.ClientAddress(r)
	for _, q := range l.networks {
		if !from.Exempt && q.Network.Contains(addr) {
			return q.creation()
		}
	}

	if wait := l.Creations.Take(from, 1, time.Now()); wait > 0 {
		return nil, &registry.Error{Kind: registry.Quota, RetryAfter: wait, Cause: cause.CreationLimit,
			Detail: "too many records created from this address: see creationsPerHour at /.well-known/dcann-registry"}
	}
	return func() { l.Creations.Refund(from, 1, time.Now()) }, nil
}
