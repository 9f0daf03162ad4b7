package resolver_test

import (
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry/wire"
)

// This file limits what the servers of the simulation can do: their speed, their throughput and their quota.

// capacity has the limits of the servers. The zero value has none. network.mu guards it.
type capacity struct {
	fastest, slowest time.Duration // a response takes a random time between these, besides the round trip

	// Each node of xz works off its queue in order. Like a real one, it also serves the requests whose clients have gone.
	serviceTime time.Duration
	busyUntil   map[string]time.Time // by node
	turn        int                  // of the balancer

	quota *limit.Buckets[string] // by URL of xz
}

func (n *network) setResponseTimes(fastest, slowest time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.capacity.fastest = fastest
	n.capacity.slowest = slowest
}

// setThroughput lets each node of xz serve so many requests a second.
func (n *network) setThroughput(perSecond int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.capacity.serviceTime = time.Second / time.Duration(perSecond)
	n.capacity.busyUntil = map[string]time.Time{}
}

// pause stops some nodes for a while. Their queues keep filling.
func (n *network) pause(lasts time.Duration, nodes ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, node := range nodes {
		n.capacity.occupy(node, lasts)
	}
}

// enqueue returns how long a new request stays at a server.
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

// setQuota lets the URLs of xz together accept so many requests a second. Each saves up at most two seconds of its share.
func (n *network) setQuota(perSecond float64) {
	if n.setup.topology == threeURLs {
		perSecond /= 3
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.capacity.quota = limit.NewBuckets[string](perSecond, 2*perSecond)
}

// withinQuota charges a request to the quota. As at a real node, a bulk request leaves a debt.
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
		quota.Give(r.Host, -batchSize/2, time.Now())
	}
	return true
}
