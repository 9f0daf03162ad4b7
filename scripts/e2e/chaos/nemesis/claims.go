package nemesis

import (
	"context"
	"sync"

	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// The type claims records which nodes are reserved for a fault. To preserve a quorum, at most one voter is claimed at a time,
// unless one lane claims all nodes. Several faults may claim that same voter, and the replica can be claimed as well. Create a
// value of this type with newClaims.
type claims struct {
	mu     sync.Mutex
	freed  chan struct{} // closed and replaced when a claim ends
	holds  map[*fleet.Node]int
	all    bool // one lane has claimed all nodes
	queued bool // a lane is waiting to claim all nodes, which blocks new claims
}

func newClaims() *claims {
	return &claims{freed: make(chan struct{}), holds: map[*fleet.Node]int{}}
}

// The method "one" blocks until it can claim n. It returns false if ctx is done first.
func (c *claims) one(ctx context.Context, n *fleet.Node) bool {
	return c.wait(ctx, func() bool {
		if c.all || c.queued {
			return false
		}
		for other := range c.holds {
			if other != n && !n.Replica && !other.Replica {
				return false
			}
		}
		c.holds[n]++
		return true
	})
}

// voter returns the voter that is claimed now, or nil.
func (c *claims) voter() *fleet.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := range c.holds {
		if !n.Replica {
			return n
		}
	}
	return nil
}

// The method "everyone" blocks until it can claim all nodes at once. It returns false if ctx is done first.
func (c *claims) everyone(ctx context.Context) bool {
	ok := c.wait(ctx, func() bool {
		c.queued = true
		if c.all || len(c.holds) > 0 {
			return false
		}
		c.all = true
		c.queued = false
		return true
	})
	if !ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.queued = false
	}
	return ok
}

// The method free releases the claim on n, or on all nodes if n is nil.
func (c *claims) free(n *fleet.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n == nil {
		c.all = false
	} else {
		c.holds[n]--
		if c.holds[n] == 0 {
			delete(c.holds, n)
		}
	}

	close(c.freed)
	c.freed = make(chan struct{})
}

// The method wait runs the callback repeatedly, with mu held, until the callback returns true. The method returns false when ctx
// is done.
func (c *claims) wait(ctx context.Context, try func() bool) bool {
	for {
		c.mu.Lock()
		ok := try()
		freed := c.freed
		c.mu.Unlock()
		if ok {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-freed:
		}
	}
}
