package limit

import (
	"hash/maphash"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// RateLimiter is a per-address rate limiter. An IPv6 /48 as a whole gets wire.SiteShares times an address's rate. A nil
// *RateLimiter allows everything.
type RateLimiter struct{ address, site *TokenBuckets[netip.Addr] }

// NewRateLimiter returns a limiter with a token bucket for each address. tokensPerSecond is the refill rate, and burst is the
// bucket's size.
func NewRateLimiter(tokensPerSecond, burst float64) *RateLimiter {
	return &RateLimiter{
		address: NewTokenBuckets[netip.Addr](tokensPerSecond, burst),
		site:    NewTokenBuckets[netip.Addr](tokensPerSecond*wire.SiteShares, burst*wire.SiteShares),
	}
}

// Take consumes the client's tokens and returns 0. If there are too few, it consumes nothing and returns how long to wait.
func (r *RateLimiter) Take(client ClientSource, tokens float64, now time.Time) (wait time.Duration) {
	if r == nil || client.Exempt {
		return 0
	}
	wait = r.address.Take(client.Address.Addr(), tokens, now)
	if wait > 0 || !client.Site.IsValid() {
		return wait
	}
	wait = r.site.Take(client.Site.Addr(), tokens, now)
	if wait > 0 {
		r.address.Refund(client.Address.Addr(), tokens, now)
	}
	return wait
}

// Refund returns tokens to the client. A negative number takes that many tokens instead, even beyond the limit.
func (r *RateLimiter) Refund(client ClientSource, tokens float64, now time.Time) {
	if r == nil || client.Exempt {
		return
	}
	r.address.Refund(client.Address.Addr(), tokens, now)
	if client.Site.IsValid() {
		r.site.Refund(client.Site.Addr(), tokens, now)
	}
}

// ClientsAtLimit returns the addresses and IPv6 sites that have used up most of their tokens (see exhausted), sorted.
func (r *RateLimiter) ClientsAtLimit(now time.Time) (clients []netip.Prefix) {
	if r == nil {
		return nil
	}
	for _, addr := range r.address.exhausted(now) {
		clients = append(clients, ClientSourceOf(addr).Address)
	}
	for _, addr := range r.site.exhausted(now) {
		clients = append(clients, ClientSourceOf(addr).Site)
	}
	slices.SortFunc(clients, netip.Prefix.Compare)
	return clients
}

// TokenBuckets is a set of token buckets, one per key, such as an address or a DID. Each bucket gains rate tokens per second, up
// to burst. Unlike with x/time/rate, memory use is bounded and tokens can be refunded.
type TokenBuckets[K comparable] struct {
	rate, burst float64
	seed        maphash.Seed
	shards      [bucketShards]bucketShard[K]
}

const (
	bucketShards   = 64
	bucketsInShard = 2048 // about 130,000 keys in total, or 12 MB
)

type bucketShard[K comparable] struct {
	mu      sync.Mutex
	entries map[K]bucket
}

type bucket struct {
	tokens  float64
	at      time.Time
	dropped int // log lines that AllowLogLine has suppressed since it last allowed one
}

// NewTokenBuckets returns a set of buckets that start full.
func NewTokenBuckets[K comparable](tokensPerSecond, burst float64) *TokenBuckets[K] {
	b := &TokenBuckets[K]{rate: tokensPerSecond, burst: burst, seed: maphash.MakeSeed()}
	for i := range b.shards {
		b.shards[i].entries = make(map[K]bucket)
	}
	return b
}

// Take consumes tokens from a bucket and returns 0. If there are too few, it consumes nothing and returns how long to wait.
func (b *TokenBuckets[K]) Take(key K, tokens float64, now time.Time) (wait time.Duration) {
	s := b.shard(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	e := b.fill(s, key, now)
	if e.tokens >= tokens {
		e.tokens -= tokens
	} else {
		wait = max(time.Duration((tokens-e.tokens)/b.rate*float64(time.Second)), 1) // 0 would mean success
	}
	s.entries[key] = e
	return wait
}

// AllowLogLine rate-limits log lines: it consumes one token, and reports whether to log. The result "dropped" is the number of
// lines suppressed for this key since the last allowed line.
func (b *TokenBuckets[K]) AllowLogLine(key K, now time.Time) (dropped int, ok bool) {
	s := b.shard(key)
	s.mu.Lock()
	defer s.mu.Unlock()

	e := b.fill(s, key, now)
	if e.tokens < 1 {
		e.dropped++
		s.entries[key] = e
		return 0, false
	}
	s.entries[key] = bucket{tokens: e.tokens - 1, at: e.at}
	return e.dropped, true
}

// Refund returns tokens to a bucket. A negative number takes that many tokens instead, but the bucket's debt never exceeds its
// burst size.
func (b *TokenBuckets[K]) Refund(key K, tokens float64, now time.Time) {
	s := b.shard(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	e := b.fill(s, key, now)
	e.tokens = max(min(e.tokens+tokens, b.burst), -b.burst)
	s.entries[key] = e
}

// exhausted returns the keys whose bucket holds less than a tenth of the burst, or less than one token. Buckets refill
// continuously, so even a client at its limit rarely has a completely empty one.
func (b *TokenBuckets[K]) exhausted(now time.Time) (keys []K) {
	low := max(b.burst/10, 1)
	for i := range b.shards {
		s := &b.shards[i]
		s.mu.Lock()
		for key, e := range s.entries {
			if b.refill(e, now).tokens < low {
				keys = append(keys, key)
			}
		}
		s.mu.Unlock()
	}
	return keys
}

func (b *TokenBuckets[K]) shard(a K) *bucketShard[K] {
	return &b.shards[maphash.Comparable(b.seed, a)%bucketShards]
}

// The method fill returns the key's bucket, with the tokens that the bucket has gained up to now. The caller holds s.mu.
func (b *TokenBuckets[K]) fill(s *bucketShard[K], a K, now time.Time) bucket {
	e, ok := s.entries[a]
	if !ok {
		if len(s.entries) >= bucketsInShard {
			b.forget(s, now)
		}
		return bucket{tokens: b.burst, at: now}
	}
	return b.refill(e, now)
}

func (b *TokenBuckets[K]) refill(e bucket, now time.Time) bucket {
	if passed := now.Sub(e.at); passed > 0 {
		e.tokens = min(e.tokens+passed.Seconds()*b.rate, b.burst)
		e.at = now
	}
	return e
}

// The method forget evicts one entry to make room. It samples up to 16 entries in map order, and evicts the one with the most
// tokens. An address that is over its limit has the fewest tokens, so it is evicted last, even during a flood of other addresses.
func (b *TokenBuckets[K]) forget(s *bucketShard[K], now time.Time) {
	var victim K
	most := -b.burst - 1
	looked := 0
	for a, e := range s.entries {
		if t := b.refill(e, now).tokens; t > most {
			victim = a
			most = t
		}
		looked++
		if looked == 16 || most >= b.burst {
			break
		}
	}

	delete(s.entries, victim)
}
