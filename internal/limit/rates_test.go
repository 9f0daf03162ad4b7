package limit

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

func TestBucketsEnforceRateAndBurst(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	b := NewTokenBuckets[netip.Addr](10, 20) // 10 tokens a second, and a burst of 20
	a := netip.MustParseAddr("192.0.2.1")
	for i := range 20 {
		if wait := b.Take(a, 1, now); wait != 0 {
			t.Fatalf("take %d within the burst: got the wait %v, want 0", i, wait)
		}
	}

	if wait := b.Take(a, 1, now); wait != 100*time.Millisecond {
		t.Errorf("over the burst: got the wait %v, want 100ms", wait)
	}
	if wait := b.Take(netip.MustParseAddr("192.0.2.2"), 1, now); wait != 0 {
		t.Errorf("another address: got the wait %v, want 0", wait)
	}
	if wait := b.Take(a, 1, now.Add(100*time.Millisecond)); wait != 0 {
		t.Errorf("after waiting: got the wait %v, want 0", wait)
	}

	b.Refund(a, 1, now.Add(100*time.Millisecond))
	if wait := b.Take(a, 1, now.Add(100*time.Millisecond)); wait != 0 {
		t.Errorf("after a token was given back: got the wait %v, want 0", wait)
	}

	// A negative refund is a charge. The debt is capped at 20 tokens, so the next Take is 21 tokens short, or 2.1 s.
	b.Refund(a, -1000, now.Add(100*time.Millisecond))
	if wait := b.Take(a, 1, now.Add(100*time.Millisecond)); wait != 2100*time.Millisecond {
		t.Errorf("in debt: got the wait %v, want 2.1s, since debt is capped at one burst", wait)
	}
	if wait := b.Take(a, 1, now); wait == 0 {
		t.Error("a clock that goes back gives tokens")
	}
}

// Take reports a wait even if the missing tokens would arrive within a nanosecond. A wait of 0 would let the caller pass without
// taking a token.
func TestBucketsDoNotRoundWaitDownToZero(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	b := NewTokenBuckets[int](3, 1) // a token takes 1/3 s, which must be rounded to whole nanoseconds
	b.Take(0, 1, now)
	now = now.Add(b.Take(0, 1, now))
	if first, second := b.Take(0, 1, now), b.Take(0, 1, now); first == 0 && second == 0 {
		t.Error("two takes pass with at most one token")
	}
}

// The table must stay bounded however many addresses appear, and must not evict the one address that is over its limit.
func TestRateLimiterDoesNotEvictThrottledAddress(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	b := NewTokenBuckets[netip.Addr](1, 2)
	overLimit := netip.MustParseAddr("192.0.2.1")
	for range 3 {
		b.Take(overLimit, 1, now)
	}

	addr := netip.MustParseAddr("10.0.0.0")
	for range 3 * bucketShards * bucketsInShard {
		addr = addr.Next()
		b.Take(addr, 1, now)
	}

	total := 0
	for i := range b.shards {
		total += len(b.shards[i].entries)
	}

	if total > bucketShards*bucketsInShard {
		t.Errorf("%d addresses are remembered, want at most %d", total, bucketShards*bucketsInShard)
	}
	if wait := b.Take(overLimit, 1, now); wait == 0 {
		t.Error("an address over its limit was forgotten")
	}
}

// A /48 contains 65,536 networks of size /64, and each of them is limited like one address. Together they must get only a few
// times an address's limit.
func TestRateLimitAppliesToWholeIPv6Site(t *testing.T) {
	t.Parallel()
	r := NewRateLimiter(1, 2) // an address gets 1 token a second, and a burst of 2
	now := time.Unix(1e9, 0)
	from := func(site, network int) ClientSource {
		return ClientSourceOf(netip.MustParseAddr(fmt.Sprintf("2001:db8:%x:%x::1", site, network)))
	}

	for i := range 2 * wire.SiteShares {
		if wait := r.Take(from(1, i), 1, now); wait != 0 {
			t.Fatalf("network %d: got the wait %v, want 0", i, wait)
		}
	}

	fresh := from(1, 1000)
	if wait := r.Take(fresh, 1, now); wait == 0 {
		t.Error("a new network in an exhausted /48: got no wait, want one")
	}
	if got := r.address.Take(fresh.Address.Addr(), 2, now); got != 0 {
		t.Errorf("got the wait %v, want 0: a refusal for the /48 must not cost the address a token", got)
	}
	if wait := r.Take(from(2, 1), 1, now); wait != 0 {
		t.Errorf("another /48: got the wait %v, want 0", wait)
	}
}
