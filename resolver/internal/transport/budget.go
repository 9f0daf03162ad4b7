package transport

import (
	"sync"
	"time"
)

// A budget allows a burst of needless hedges, and then one for so many responses. Copies of requests and attempts at further nodes
// have separate budgets, so together they add a tenth.
const (
	hedgeBurst        = 5
	responsesPerHedge = 20

	// A budget is full again when nothing has stalled for this long. A quiet resolver has too few responses to refill it.
	refillAfter = time.Minute
)

// budget is a token bucket that limits the load of hedging on nodes that are only slow. The zero value is full.
type budget struct {
	mu        sync.Mutex
	debt      int // in responses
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

// earn counts a response.
func (b *budget) earn() { b.add(-1) }

// claim is the use of a budget by one request or one fetch. budget.mu guards its fields.
type claim struct {
	budget *budget
	hedges int
	held   int // the debt for its token, if it has one
}

// take reports whether a hedge may start. Only the first needs a token, so that work that has begun to hedge finds a healthy path.
// A hedge needs none either if the original is probably lost.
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

// settle ends the claim, after all calls of take. Hedges count only if they were needless, as when the original succeeded first.
func (c *claim) settle(needless bool) {
	cost := 0
	if needless {
		cost = c.hedges * responsesPerHedge
	}
	c.budget.add(cost - c.held)
}
