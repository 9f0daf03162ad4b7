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
	b := NewBuckets[netip.Addr](10, 20)
	a := netip.MustParseAddr("192.0.2.1")
	for i := range 20 {
		if wait := b.Take(a, 1, now); wait != 0 {
			t.Fatalf("take %d: wait %v", i, wait)
		}
	}
	if wait := b.Take(a, 1, now); wait != 100*time.Millisecond {
		t.Errorf("over the burst: wait %v", wait)
	}
	if wait := b.Take(netip.MustParseAddr("192.0.2.2"), 1, now); wait != 0 {
		t.Errorf("another address: wait %v", wait)
	}
	if wait := b.Take(a, 1, now.Add(100*time.Millisecond)); wait != 0 {
		t.Errorf("after the wait: %v", wait)
	}
	b.Give(a, 1, now.Add(100*time.Millisecond))
	if wait := b.Take(a, 1, now.Add(100*time.Millisecond)); wait != 0 {
		t.Errorf("given back: wait %v", wait)
	}
	b.Give(a, -1000, now.Add(100*time.Millisecond))
	if wait := b.Take(a, 1, now.Add(100*time.Millisecond)); wait != 2100*time.Millisecond {
		t.Errorf("in debt: wait %v, expected no more than a burst of it", wait)
	}
	if wait := b.Take(a, 1, now); wait == 0 {
		t.Error("a clock that goes back gives tokens")
	}
}

// Former bug: if less than a nanosecond's tokens were lacking, the wait was rounded to 0 and nothing was taken.
func TestBucketsDoNotRoundWaitDownToZero(t *testing.T) {
	t.Parallel()
	now, b := time.Unix(1e9, 0), NewBuckets[int](3, 1)
	b.Take(0, 1, now)
	now = now.Add(b.Take(0, 1, now))
	if first, second := b.Take(0, 1, now), b.Take(0, 1, now); first == 0 && second == 0 {
		t.Error("two takes pass with at most one token")
	}
}

// TestBucketsEvictOnlyAddressesUnderLimit checks that the table stays small, however many addresses come, and that it
// does not forget the one address over its limit.
func TestBucketsEvictOnlyAddressesUnderLimit(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	b := NewBuckets[netip.Addr](1, 2)
	bad := netip.MustParseAddr("192.0.2.1")
	for range 3 {
		b.Take(bad, 1, now)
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
		t.Errorf("%d addresses are remembered", total)
	}
	if wait := b.Take(bad, 1, now); wait == 0 {
		t.Error("an address over its limit was forgotten")
	}
}

// TestRatesLimitWholeIPv6Site checks that a customer with a /48 gets only a few times the limit of one address. A
// /48 has 65,536 networks of the size that counts as one address.
func TestRatesLimitWholeIPv6Site(t *testing.T) {
	t.Parallel()
	r, now := NewRates(1, 2), time.Unix(1e9, 0)
	from := func(site, network int) Source {
		return SourceOf(netip.MustParseAddr(fmt.Sprintf("2001:db8:%x:%x::1", site, network)))
	}
	for i := range 2 * wire.SiteShares {
		if wait := r.Take(from(1, i), 1, now); wait != 0 {
			t.Fatalf("network %d: wait %v", i, wait)
		}
	}
	fresh := from(1, 1000)
	if wait := r.Take(fresh, 1, now); wait == 0 {
		t.Error("one more network of a /48 beyond its limit gets its own")
	}
	if got := r.address.Take(fresh.Address.Addr(), 2, now); got != 0 {
		t.Error("what the /48 was refused was counted for the address")
	}
	if wait := r.Take(from(2, 1), 1, now); wait != 0 {
		t.Errorf("another /48: wait %v", wait)
	}
}
