package transport

import (
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/plumbing/silence"
)

// The bounds on how long a request may make no progress before it counts as stalled.
const (
	shortestStall = time.Second
	longestStall  = 3 * time.Second
)

// Kind says what to expect of a request's response.
type Kind int

// The kinds.
const (
	Ordinary Kind = iota
	Bulk          // it is large, so ordinary responses overtake it on a slow link
	Waiting       // the request asks the node to wait, so any response may overtake it
)

// Node is the state of one URL, which may be a load balancer in front of several machines.
type Node struct {
	country  *Country
	activity silence.Activity

	mu         sync.Mutex
	all        flow
	bulk       flow
	obstacle   error // of the last request, if DNS or the proxy has failed it
	lastResult time.Time

	// Its rate limit.
	refusal     refusal   // the last one
	waiting     int       // requests that wait for a token
	lastGivenUp time.Time // when one of them last stopped waiting without a token
}

// flow summarises the responses to a set of requests.
type flow struct {
	lastByte   time.Time
	lastDone   time.Time
	newestDone time.Time // when the newest of the completed requests was sent

	// The time to the first byte, smoothed as in RFC 6298.
	latency, variation time.Duration
	lastSlow           time.Time // when latency was last at least shortestStall
}

// slowMemory is how long a node counts as slow after it has become quicker. Its longest queue drains last, and unseen, since copies
// overtake the requests in it. Free copies would fill the other queues again.
const slowMemory = 30 * time.Second

// isSlow reports whether even a usual response looks like a stall, or recently did. Requests then probably wait in queues of
// different lengths.
func (f *flow) isSlow() bool {
	return f.latency >= shortestStall || time.Since(f.lastSlow) < slowMemory
}

// flowsOf returns the flows that a request is part of, the most specific first. The caller holds n.mu.
func (n *Node) flowsOf(kind Kind) []*flow {
	if kind == Bulk {
		return []*flow{&n.bulk, &n.all}
	}
	return []*flow{&n.all}
}

// received records that a part of a response has arrived.
func (n *Node) received(kind Kind) {
	n.activity.Note()

	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range n.flowsOf(kind) {
		f.lastByte = time.Now()
	}
}

// completed records a whole response, whose first byte has taken latency.
func (n *Node) completed(kind Kind, sent time.Time, latency time.Duration) {
	n.country.copies.earn()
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

	if f := flows[0]; kind != Waiting {
		f.variation += ((f.latency - latency).Abs() - f.variation) / 4
		f.latency += (latency - f.latency) / 8
		if f.latency >= shortestStall {
			f.lastSlow = time.Now()
		}
	}
}

// hasCompletedSince reports whether a request that was sent after t has its response.
func (n *Node) hasCompletedSince(t time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all.newestDone.After(t)
}

// isSlow reports whether the node is slow to respond to requests of this kind.
func (n *Node) isSlow(kind Kind) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.flowsOf(kind)[0].isSlow()
}

// diagnosis is the likely reason why a request has no response yet.
type diagnosis int

const (
	onItsWay  diagnosis = iota // it is young, or waits behind other responses
	overtaken                  // a quick node has responded to later requests, so it is probably lost
	unclear                    // it is lost, or the node is slow
)

// diagnose judges a request by the time of its last progress. Each copy that it has had makes the next one wait longer.
func (n *Node) diagnose(kind Kind, progress time.Time, copies int) diagnosis {
	n.mu.Lock()
	defer n.mu.Unlock()

	flows := n.flowsOf(kind)
	stall := min(max(flows[0].latency+4*flows[0].variation, shortestStall), longestStall)
	if kind == Waiting {
		stall = longestStall
	}
	if time.Since(progress) < stall+time.Duration(copies)*stall/2 {
		return onItsWay
	}

	for _, f := range flows {
		busyWithEarlier := time.Since(f.lastByte) < stall && !f.newestDone.After(progress)
		if busyWithEarlier {
			return onItsWay
		}
	}

	// At a slow node, most requests are overtaken. Copying them all would keep its queues from draining.
	if kind != Waiting && !flows[0].isSlow() && n.all.newestDone.After(progress) {
		return overtaken
	}
	return unclear
}

// Obstacle returns the error of the last request if that is recent and DNS or the proxy has caused it, and otherwise nil.
func (n *Node) Obstacle() error {
	n.mu.Lock()
	defer n.mu.Unlock()

	if time.Since(n.lastResult) > hangsAfter {
		return nil
	}
	return n.obstacle
}

// noteResult takes the error of a request, or nil.
func (n *Node) noteResult(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.lastResult = time.Now()
	n.obstacle = nil
	if outbound.Blame(err) != nil {
		n.obstacle = err
	}
}
