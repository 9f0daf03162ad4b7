package transport

import (
	"sync"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
)

// The bounds on how long a request may make no progress before it is considered stalled.
const (
	shortestStall = time.Second
	longestStall  = 3 * time.Second

	// waitingStall is the minimum stall time of a LongPoll request. This time is longer than the usual wait for a checkpoint, but
	// short enough for a hedge to finish within a server's deadline of 3 s.
	waitingStall = 1500 * time.Millisecond
)

// RequestKind classifies a request by its expected response time.
type RequestKind int

// The kinds of request.
const (
	Ordinary RequestKind = iota
	Bulk                 // the response is large, so ordinary responses overtake it on a slow link
	LongPoll             // the request asks the node to wait, so any response may overtake it
)

// Node is the transport state of one node URL, which may be a load balancer in front of several machines.
type Node struct {
	country  *CountryState
	activity stall.PeerActivity

	mu         sync.Mutex
	all        flow
	bulk       flow
	idle       idleState
	obstacle   error // the last request's error, if DNS or the proxy was at fault
	lastResult time.Time

	// The state of the node's rate limit.
	refusal     refusal   // the latest 429 response
	waiting     int       // requests waiting for the node's rate limit
	lastGivenUp time.Time // when a request last gave up waiting for the rate limit
}

// flow holds the response timing statistics for a class of requests.
type flow struct {
	lastByte   time.Time
	lastDone   time.Time
	newestDone time.Time // the latest send time of any completed request

	// The time to the first byte, smoothed as in RFC 6298.
	latency, variation time.Duration
	lastSlow           time.Time // the last time that the latency reached or exceeded shortestStall
}

// slowMemory is how long a node still counts as slow after its measured latency has dropped. Hedges often land in a shorter queue
// at the node, so the latency drops before the longest queue has drained. Hedges to a fast node can bypass the budget, so
// counting the node as fast too early would fill the shorter queues again.
const slowMemory = 30 * time.Second

// isSlow reports whether the average latency is high enough to look like a stall, or has been that high within the last
// slowMemory. Requests to such a node probably wait in queues of different lengths.
func (f *flow) isSlow() bool {
	return f.latency >= shortestStall || time.Since(f.lastSlow) < slowMemory
}

// flowsOf returns the flows that a request is part of, the most specific first. The caller holds n.mu.
func (n *Node) flowsOf(kind RequestKind) []*flow {
	if kind == Bulk {
		return []*flow{&n.bulk, &n.all}
	}
	return []*flow{&n.all}
}

// The method "received" records that a part of a response has arrived.
func (n *Node) received(kind RequestKind) {
	n.activity.Touch()

	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range n.flowsOf(kind) {
		f.lastByte = time.Now()
	}
}

// The method "completed" records that a whole response has arrived. The latency is the response's time to first byte.
func (n *Node) completed(kind RequestKind, sent time.Time, latency time.Duration) {
	n.country.hedges.earn()
	n.country.attempts.earn()
	n.country.retries.earn()

	n.mu.Lock()
	defer n.mu.Unlock()
	flows := n.flowsOf(kind)
	for _, f := range flows {
		f.lastDone = time.Now()
		if sent.After(f.newestDone) {
			f.newestDone = sent
		}
	}

	if f := flows[0]; kind != LongPoll {
		wasSlow := f.latency >= shortestStall
		f.variation += ((f.latency - latency).Abs() - f.variation) / 4
		f.latency += (latency - f.latency) / 8
		if f.latency >= shortestStall {
			f.lastSlow = time.Now()
		} else if wasSlow { // the slow period used up the hedging tokens; restore one in case the node now hangs
			n.country.attempts.allowOne()
		}
	}
}

// hasCompletedSince reports whether any request sent after t has completed.
func (n *Node) hasCompletedSince(t time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all.newestDone.After(t)
}

// isSlow reports whether the node is slow to respond to requests of this kind.
func (n *Node) isSlow(kind RequestKind) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.flowsOf(kind)[0].isSlow()
}

// diagnosis is the likely reason why a request has no response yet.
type diagnosis int

const (
	onItsWay  diagnosis = iota // the request is recent, or is queued behind other responses
	overtaken                  // the node is fast and has completed later requests, so this one is probably lost
	unclear                    // the request is lost, or the node is slow
)

// diagnose classifies a pending request by the time of its last progress. The more hedges the request already has, the longer it
// must be idle before it counts as stalled.
func (n *Node) diagnose(kind RequestKind, progress time.Time, hedges int) diagnosis {
	n.mu.Lock()
	defer n.mu.Unlock()

	flows := n.flowsOf(kind)
	stall := min(max(flows[0].latency+4*flows[0].variation, shortestStall), longestStall)
	switch {
	case kind == LongPoll && hedges == 0:
		stall = max(stall, waitingStall)
	case kind == LongPoll: // after two requests without a response, the node is probably waiting, as requested
		stall = longestStall
	}
	if time.Since(progress) < stall+time.Duration(hedges)*stall/2 {
		return onItsWay
	}

	for _, f := range flows {
		busyWithEarlier := time.Since(f.lastByte) < stall && !f.newestDone.After(progress)
		if busyWithEarlier {
			return onItsWay
		}
	}

	// A slow node often completes later requests before earlier ones, so that is no sign of a lost request. Hedging all such
	// requests would keep the node's queues from draining.
	if kind != LongPoll && !flows[0].isSlow() && n.all.newestDone.After(progress) {
		return overtaken
	}
	return unclear
}

// DNSOrProxyError returns the last request's error if it is recent and was caused by DNS or the proxy. Otherwise it returns nil.
func (n *Node) DNSOrProxyError() error {
	n.mu.Lock()
	defer n.mu.Unlock()

	if time.Since(n.lastResult) > hangsAfter {
		return nil
	}
	return n.obstacle
}

// noteResult records the outcome of a request. err is nil on success.
func (n *Node) noteResult(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.lastResult = time.Now()
	n.obstacle = nil
	if outbound.ClassifyDNSOrProxyError(err) != nil {
		n.obstacle = err
	}
}
