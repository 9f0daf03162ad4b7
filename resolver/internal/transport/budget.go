package transport

import (
	"sync"
	"time"
)

// A hedge is an extra request that is sent while the original is slow. A budget allows a burst of hedgeBurst unnecessary hedges,
// and then one per responsesPerHedge responses. Duplicate requests and attempts at other nodes have separate budgets, which
// together add at most 10% load.
const (
	hedgeBurst        = 5
	responsesPerHedge = 20

	// A budget is refilled when no request has stalled for this long. Otherwise a resolver with little traffic would
	// get too few responses to refill it.
	refillAfter = time.Minute
)

// budget is a token bucket that limits the extra load that hedging puts on nodes that are slow but working. The zero value is
// full.
type budget struct {
	mu        sync.Mutex
	debt      int // how many responses must arrive to refill the bucket
	lastStall time.Time
	total     uint64 // hedges so far, with or without a token
}

func (b *budget) hedges() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.total
}

func (b *budget) add(debt int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.debt = max(0, b.debt+debt)
}

// The method earn credits the budget for one response.
func (b *budget) earn() { b.add(-1) }

// allowOne adds a token to the budget if it has none.
func (b *budget) allowOne() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.debt = min(b.debt, (hedgeBurst-1)*responsesPerHedge)
}

// A claim tracks the hedges of one request or one fetch against a budget. Its fields are guarded by budget.mu.
type claim struct {
	budget *budget
	hedges int
	held   int // the debt charged for this claim's token; 0 if it took no token
}

// The method take reports whether a hedge may start. Only a claim's first hedge needs a token, so that a request that has started
// hedging can continue until it finds a healthy path. No token is needed if the original request is probably lost.
func (c *claim) take(probablyLost bool) bool {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()

	if time.Since(b.lastStall) >= refillAfter {
		b.debt = 0
	}
	b.lastStall = time.Now()

	if c.hedges == 0 && !probablyLost {
		if b.debt+responsesPerHedge > hedgeBurst*responsesPerHedge {
			return false
		}
		c.held = responsesPerHedge
		b.debt += c.held
	}
	c.hedges++
	b.total++
	return true
}

// The method settle ends the claim. Call it after the last call to claim.take. The budget is charged only if the hedges were
// unnecessary, for example because the original request succeeded first.
func (c *claim) settle(needless bool) {
	cost := 0
	if needless {
		cost = c.hedges * responsesPerHedge
	}
	c.budget.add(cost - c.held)
}
