package limit

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A new client must find room, however many earlier clients have taken all they can. Once everything is released, the budget must
// be empty.
func TestBudgetReservesCapacityForNewClients(t *testing.T) {
	t.Parallel()
	const total = 1000

	// The function fill acquires as many units as one client can get.
	fill := func(b *ResourceBudget, from ClientSource) (got int64) {
		for b.Acquire(from, 1) == nil {
			got++
		}
		return got
	}

	for what, addr := range map[string]string{"addresses": "192.0.2.%d", "a /48 each": "2001:db8:%x::1"} {
		b := &ResourceBudget{Total: total, Share: total, Refuse: func(k registry.Kind) error { return registry.Errorf(k, "refused") }}
		taken := map[ClientSource]int64{}
		for i := range 20 {
			from := ClientSourceOf(netip.MustParseAddr(fmt.Sprintf(addr, i+1)))
			taken[from] = fill(b, from)
			if taken[from] == 0 {
				t.Fatalf("%s: client %d gets nothing, with %d of %d in use", what, i+1, b.Used(), total)
			}
		}

		for from, n := range taken {
			b.Release(from, n)
		}
		if b.Used() != 0 || len(b.held) != 0 {
			t.Errorf("%s: %d are in use by %v after all were given back, want 0", what, b.Used(), b.held)
		}
	}

	// A /48 contains 65,536 networks of size /64, and each of them is limited like one address. Together they get only
	// wire.SiteShares times an address's share.
	b := &ResourceBudget{Total: total, Share: 10, Refuse: func(k registry.Kind) error { return registry.Errorf(k, "refused") }}
	for i := range 200 {
		fill(b, ClientSourceOf(netip.MustParseAddr(fmt.Sprintf("2001:db8:1:%x::1", i))))
	}

	if got := b.Used(); got != 10*wire.SiteShares {
		t.Errorf("a /48 got %d, want %d times the share of an address", got, wire.SiteShares)
	}
	if got := fill(b, ClientSource{Exempt: true}); got != total-10*wire.SiteShares {
		t.Errorf("an exempt client got %d, want all that is left", got)
	}
	if err := b.Acquire(ClientSource{Exempt: true}, 1); registry.KindOf(err) != registry.Unavailable {
		t.Errorf("Take from an exhausted budget: got %v, want Unavailable", err)
	}
}
