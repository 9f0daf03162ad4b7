// Package stall limits the wait for an unresponsive peer, without failing a peer that is merely slow. Use TryNodesWithHedging for
// a request that any of several nodes can serve. Use WatchWithPings, LivenessTransport or IdleTimeoutTransport for a call of
// unbounded duration.
package stall

import (
	"context"
	"slices"
	"time"
)

// HedgeDelay is how long a node may show no progress before TryNodesWithHedging also tries the next node.
const HedgeDelay = 2 * time.Second

// NodeRequestFunc sends the request to one node, and reports whether the response is final. After a final response, no other node
// is tried. The function must return soon after ctx is done. Each call to onProgress restarts the node's HedgeDelay. Any
// goroutine may call onProgress.
type NodeRequestFunc func(ctx context.Context, nodeIndex int, onProgress func()) (isFinal bool)

// TryNodesWithHedging tries the nodes 0 to nodeCount-1 in turn, starting at firstNode. It returns the node that gave a final
// response, or -1. After a failure it tries the next node at once. If a node stalls for HedgeDelay, the next node is tried in
// parallel, and the stalled node can still win. During a stall, the nodes that have failed are retried once per HedgeDelay,
// because they may be electing the stalled node's successor.
//
// Attempts on different nodes can run concurrently, but never two on the same node. The function returns only after all attempts
// have returned. Unless a node stalls, the attempts run on the caller's goroutine.
func TryNodesWithHedging(ctx context.Context, nodeCount, firstNode int, try NodeRequestFunc) int {
	return TryNodesHedgingIfAllowed(ctx, nodeCount, firstNode, try, func(int) bool { return true })
}

// TryNodesHedgingIfAllowed is like TryNodesWithHedging, but asks for permission to hedge. While a node stalls, mayHedge(node) is
// called repeatedly. The next node is tried only when mayHedge returns true, or the stalled attempt fails.
func TryNodesHedgingIfAllowed(ctx context.Context, nodeCount, firstNode int, try NodeRequestFunc, mayHedge func(stalledNode int) bool) int {
	order := make([]int, nodeCount)
	for i := range order {
		order[i] = (firstNode + i) % nodeCount
	}
	return hedge{try, mayHedge}.inTurn(ctx, order, nil)
}

type hedge struct {
	try     NodeRequestFunc
	allowed func(silent int) bool
}

// inTurn tries the nodes in order, and returns the node that gave a final response, or -1. The "failed" slice lists the nodes
// whose attempts have already failed.
func (h hedge) inTurn(ctx context.Context, order, failed []int) int {
	for i, node := range order {
		winner, hedged := h.one(ctx, node, order[i+1:], slices.Concat(failed, order[:i]))
		if winner >= 0 || hedged || ctx.Err() != nil {
			return winner
		}
	}
	return -1
}

// The method "one" tries a single node. If that node stalls, the method also tries the other nodes, and returns hedged = true.
func (h hedge) one(ctx context.Context, node int, rest, failed []int) (winner int, hedged bool) {
	if len(rest)+len(failed) == 0 {
		if h.try(ctx, node, func() {}) {
			return node, false
		}
		return -1, false
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan struct{})
	other := -1
	backup := after(HedgeDelay, func() {
		if len(rest) > 0 && !h.awaitPermission(ctx, node, ended) {
			return
		}

		other = h.inTurn(ctx, rest, failed)
		for other < 0 && sleep(ended, HedgeDelay) && ctx.Err() == nil {
			other = h.inTurn(ctx, slices.Concat(rest, failed), nil)
		}
		if other >= 0 {
			cancel()
		}
	})

	settled := h.try(ctx, node, backup.postpone)
	if settled {
		cancel()
	}
	close(ended)
	hedged = backup.stop()
	if settled {
		return node, hedged
	}
	return other, hedged
}

// awaitPermission waits until hedging is allowed, or the stalled node's attempt has returned. It returns false if ctx is done,
// for example because the stalled node has given a final response.
func (h hedge) awaitPermission(ctx context.Context, silent int, ended <-chan struct{}) bool {
	for !h.allowed(silent) {
		if !sleep(ended, HedgeDelay/20) {
			break
		}
	}
	return ctx.Err() == nil
}
