package resolver_test

import (
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry/wire"
)

// This file models the capacity of the simulated servers: their response time, throughput and rate limit.

// capacity holds the limits of the simulated servers. The zero value means no limits. network.mu guards it.
type capacity struct {
	fastest, slowest time.Duration // bounds of the random response time, which is added to the round trip

	// serviceTime is the time that a node of xz needs per request. Each node processes its queue in order and, like a real node,
	// also serves requests whose clients have disconnected.
	serviceTime time.Duration
	busyUntil   map[string]time.Time // by node
	turn        int                  // the load balancer's round-robin counter

	quota *limit.TokenBuckets[string] // one bucket per URL of country xz
}

func (n *network) setResponseTimes(fastest, slowest time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.capacity.fastest = fastest
	n.capacity.slowest = slowest
}

// setThroughput limits each node of xz to perSecond requests per second.
func (n *network) setThroughput(perSecond int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.capacity.serviceTime = time.Second / time.Duration(perSecond)
	n.capacity.busyUntil = map[string]time.Time{}
}

// The method pause stops some nodes for a while. Their queues keep filling.
func (n *network) pause(lasts time.Duration, nodes ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, node := range nodes {
		n.capacity.occupy(node, lasts)
	}
}

// enqueue adds a request to a server's queue, and returns the time until it is served.
func (c *capacity) enqueue(server string) time.Duration {
	if c.serviceTime == 0 || !strings.HasPrefix(server, "xz") {
		return 0
	}
	return c.occupy(server, c.serviceTime)
}

// occupy adds work to a node's queue, and returns the time until that is done.
func (c *capacity) occupy(node string, work time.Duration) time.Duration {
	wait := max(time.Until(c.busyUntil[node]), 0) + work
	c.busyUntil[node] = time.Now().Add(wait)
	return wait
}

// setQuota rate-limits the URLs of xz to perSecond requests per second in total. Each URL gets an equal share of that rate, and
// allows a burst of two seconds' worth.
func (n *network) setQuota(perSecond float64) {
	if n.setup.topology == threeURLs {
		perSecond /= 3
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.capacity.quota = limit.NewTokenBuckets[string](perSecond, 2*perSecond)
}

// withinQuota charges a request to the quota, and reports whether it is allowed. As at a real node, a bulk request costs extra
// and can overdraw the quota.
func (n *network) withinQuota(server string, r *http.Request) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	quota := n.capacity.quota
	if quota == nil || !strings.HasPrefix(server, "xz") {
		return true
	}
	if quota.Take(r.Host, 1, time.Now()) > 0 {
		n.traffic.limited++
		return false
	}

	if r.URL.Path == wire.PathBundles {
		quota.Refund(r.Host, -batchSize/2, time.Now())
	}
	return true
}
