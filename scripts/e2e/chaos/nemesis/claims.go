package nemesis

import (
	"context"
	"sync"

	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// claims keeps a majority alive: all lanes together disable at most one voter at a time, unless one lane
// claims all nodes. The replica can be claimed beside a voter. Make claims with newClaims.
type claims struct {
	mu     sync.Mutex
	freed  chan struct{} // closed and replaced when a claim ends
	holds  map[*fleet.Node]int
	all    bool // one lane has claimed all nodes
	queued bool // one lane waits to claim all nodes: no new claims
}

func newClaims() *claims {
	return &claims{freed: make(chan struct{}), holds: map[*fleet.Node]int{}}
}

// one claims n as soon as that is possible. It returns false when ctx is done.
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

// everyone claims all nodes at once, as soon as that is possible. It returns false when ctx is done.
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

// free ends the claim of n, or of all nodes if n is nil.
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

// wait calls try, with mu held, until it returns true. It returns false when ctx is done.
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
