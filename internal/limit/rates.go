package limit

import (
	"hash/maphash"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// Rates limit how often an address may do something. An IPv6 /48 may do it wire.SiteShares times as often. A
// nil *Rates has no limit.
type Rates struct{ address, site *Buckets[netip.Addr] }

// NewRates allows an address rate a second in the long run, and burst at once.
func NewRates(rate, burst float64) *Rates {
	return &Rates{NewBuckets[netip.Addr](rate, burst), NewBuckets[netip.Addr](rate*wire.SiteShares, burst*wire.SiteShares)}
}

// Take counts n, or returns how long it will be until n are allowed.
func (r *Rates) Take(from Source, n float64, now time.Time) (wait time.Duration) {
	if r == nil || from.Exempt {
		return 0
	}
	wait = r.address.Take(from.Address.Addr(), n, now)
	if wait > 0 || !from.Site.IsValid() {
		return wait
	}
	wait = r.site.Take(from.Site.Addr(), n, now)
	if wait > 0 {
		r.address.Give(from.Address.Addr(), n, now)
	}
	return wait
}

// Give undoes a count of n. If n is negative, it counts -n more, and never refuses.
func (r *Rates) Give(from Source, n float64, now time.Time) {
	if r == nil || from.Exempt {
		return
	}
	r.address.Give(from.Address.Addr(), n, now)
	if from.Site.IsValid() {
		r.site.Give(from.Site.Addr(), n, now)
	}
}

// Exhausted returns the addresses and IPv6 sites that are at their limit, sorted.
func (r *Rates) Exhausted(now time.Time) (all []netip.Prefix) {
	if r == nil {
		return nil
	}
	for _, addr := range r.address.exhausted(now) {
		all = append(all, SourceOf(addr).Address)
	}
	for _, addr := range r.site.exhausted(now) {
		all = append(all, SourceOf(addr).Site)
	}
	slices.SortFunc(all, netip.Prefix.Compare)
	return all
}

// Buckets are token buckets by key, such as an address or an identifier. Each gains rate tokens a second, up to burst. Unlike x/time/rate, the
// table has a bounded size, and tokens can be returned.
type Buckets[K comparable] struct {
	rate, burst float64
	seed        maphash.Seed
	shards      [bucketShards]bucketShard[K]
}

const (
	bucketShards   = 64
	bucketsInShard = 2048 // in all about 130,000 addresses, 12 MB
)

type bucketShard[K comparable] struct {
	mu      sync.Mutex
	entries map[K]bucket
}

type bucket struct {
	tokens  float64
	at      time.Time
	dropped int // see AllowLine
}

// NewBuckets returns full buckets.
func NewBuckets[K comparable](rate, burst float64) *Buckets[K] {
	b := &Buckets[K]{rate: rate, burst: burst, seed: maphash.MakeSeed()}
	for i := range b.shards {
		b.shards[i].entries = make(map[K]bucket)
	}
	return b
}

// Take takes n tokens, or returns how long it will be until there are n.
func (b *Buckets[K]) Take(a K, n float64, now time.Time) (wait time.Duration) {
	s := b.shard(a)
	s.mu.Lock()
	defer s.mu.Unlock()
	e := b.fill(s, a, now)
	if e.tokens >= n {
		e.tokens -= n
	} else {
		wait = max(time.Duration((n-e.tokens)/b.rate*float64(time.Second)), 1) // 0 would say that they were taken
	}
	s.entries[a] = e
	return wait
}

// AllowLine takes a token for a line in a log. dropped is how many lines it has refused since it last allowed one for this key.
func (b *Buckets[K]) AllowLine(a K, now time.Time) (dropped int, ok bool) {
	s := b.shard(a)
	s.mu.Lock()
	defer s.mu.Unlock()

	e := b.fill(s, a, now)
	if e.tokens < 1 {
		e.dropped++
		s.entries[a] = e
		return 0, false
	}
	s.entries[a] = bucket{tokens: e.tokens - 1, at: e.at}
	return e.dropped, true
}

// Give returns n tokens. If n is negative, it takes -n tokens, down to a debt of burst.
func (b *Buckets[K]) Give(a K, n float64, now time.Time) {
	s := b.shard(a)
	s.mu.Lock()
	defer s.mu.Unlock()
	e := b.fill(s, a, now)
	e.tokens = max(min(e.tokens+n, b.burst), -b.burst)
	s.entries[a] = e
}

// exhausted returns the keys that have less than a tenth of the burst, or no whole token. A bucket refills all the time, so
// that of a client at its limit is seldom quite empty.
func (b *Buckets[K]) exhausted(now time.Time) (keys []K) {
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

func (b *Buckets[K]) shard(a K) *bucketShard[K] {
	return &b.shards[maphash.Comparable(b.seed, a)%bucketShards]
}

// fill returns the bucket of a as it is now. The caller holds s.mu.
func (b *Buckets[K]) fill(s *bucketShard[K], a K, now time.Time) bucket {
	e, ok := s.entries[a]
	if !ok {
		if len(s.entries) >= bucketsInShard {
			b.forget(s, now)
		}
		return bucket{tokens: b.burst, at: now}
	}
	return b.refill(e, now)
}

func (b *Buckets[K]) refill(e bucket, now time.Time) bucket {
	if passed := now.Sub(e.at); passed > 0 {
		e.tokens = min(e.tokens+passed.Seconds()*b.rate, b.burst)
		e.at = now
	}
	return e
}

// forget deletes one entry to make room. Of up to 16 entries, in the order in which the map gives them, it
// deletes the fullest. So an address over its limit is the last to be forgotten, however many other addresses
// appear.
func (b *Buckets[K]) forget(s *bucketShard[K], now time.Time) {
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
