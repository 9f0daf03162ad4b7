package limit

import (
	"math"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// UnlimitedTotal is the Total of a ResourceBudget that has only per-address limits.
const UnlimitedTotal = math.MaxInt64 / 2

// ResourceBudget limits how much of one resource the requests in progress may hold (see "Budgets" in docs/reference/limits.md).
//
// One address may hold up to Share, but never more than a quarter of what is free. An IPv6 /48 may hold wire.SiteShares times
// Share, but never more than half of what is free. These limits shrink as the budget fills up, so a few clients cannot take
// everything, and a new client still finds room.
//
// Set the exported fields before the first use. A ResourceBudget is safe for concurrent use.
type ResourceBudget struct {
	Total, Share int64

	// A Reservation of up to MaxSmall units may use the last free units. A larger one must leave a quarter of Total free.
	MaxSmall int

	// Refuse builds the error of the given kind for a rejected request. It may be called under a lock, so it must not block.
	Refuse func(registry.Kind) error

	used atomic.Int64
	mu   sync.Mutex
	held map[netip.Prefix]int64 // keyed by /32, /64 and /48; has no zero entries
}

// Acquire reserves units for a client. The caller must give the units back with Release. The error's kind is Quota if the client
// already holds some units and would exceed its share. For any other rejection, the kind is Unavailable.
func (b *ResourceBudget) Acquire(client ClientSource, units int64) error {
	return b.takeOf(b.Total, client, units)
}

// takeOf is like Acquire, but uses total in place of b.Total.
func (b *ResourceBudget) takeOf(total int64, from ClientSource, n int64) error {
	free := total - b.used.Add(n) + n
	if free < n {
		return b.refuse(n, registry.Unavailable)
	}
	if from.Exempt {
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	address := b.held[from.Address] + n
	site := b.held[from.Site] + n
	if address <= min(b.Share, free/4) && (!from.Site.IsValid() || site <= min(b.Share*wire.SiteShares, free/2)) {
		b.add(from, n)
		return nil
	}
	// The client holds nothing else, so it is not at fault. Report a lack of capacity, rather than an exceeded quota.
	if address == n {
		return b.refuse(n, registry.Unavailable)
	}
	return b.refuse(n, registry.Quota)
}

func (b *ResourceBudget) refuse(n int64, kind registry.Kind) error {
	b.used.Add(-n)
	return b.Refuse(kind)
}

// Release returns units that Acquire reserved.
func (b *ResourceBudget) Release(client ClientSource, units int64) {
	b.used.Add(-units)
	if !client.Exempt {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.add(client, -units)
	}
}

// Used returns the amount that all clients together hold.
func (b *ResourceBudget) Used() int64 { return b.used.Load() }

// UsedBy returns the amount that a client's address holds.
func (b *ResourceBudget) UsedBy(client ClientSource) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.held[client.Address]
}

// add adds n to what a client holds. The caller holds b.mu.
func (b *ResourceBudget) add(from ClientSource, n int64) {
	if b.held == nil {
		b.held = map[netip.Prefix]int64{}
	}
	b.held[from.Address] += n
	if b.held[from.Address] == 0 {
		delete(b.held, from.Address)
	}
	if from.Site.IsValid() {
		b.held[from.Site] += n
		if b.held[from.Site] == 0 {
			delete(b.held, from.Site)
		}
	}
}

// Reservation is the part of a ResourceBudget that one request holds. It can be resized while the request is handled. A
// Reservation is not safe for concurrent use.
type Reservation struct {
	Budget *ResourceBudget
	From   ClientSource
	size   int64
}

// Resize changes the reservation's size. Growing can fail with the errors of ResourceBudget.Acquire. Shrinking always succeeds.
func (r *Reservation) Resize(size int) error {
	more := int64(size) - r.size
	if more <= 0 {
		r.Budget.Release(r.From, -more)
		r.size += more
		return nil
	}

	total := r.Budget.Total
	if size > r.Budget.MaxSmall {
		total = total / 4 * 3
	}
	if err := r.Budget.takeOf(total, r.From, more); err != nil {
		return err
	}
	r.size += more
	return nil
}

func (r *Reservation) Size() int64 { return r.size }

// Release returns the whole reservation to the budget. Call it only once.
func (r *Reservation) Release() { r.Budget.Release(r.From, r.size) }
