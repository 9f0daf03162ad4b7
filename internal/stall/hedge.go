// Package stall limits the wait for a party that does not answer, without failing one that is only slow. Hedge
// is for a question that any of several nodes can answer. Watch, Transport and Idle are for a call that may take any time.
package stall

import (
	"context"
	"slices"
	"time"
)

// HedgeDelay is how long a node may be silent before Hedge asks the next one too.
const HedgeDelay = 2 * time.Second

// Try asks one node, and reports whether its answer settles the question. It returns soon after ctx ends. Each call
// of alive gives the node a new HedgeDelay; alive is safe for concurrent use.
type Try func(ctx context.Context, node int, alive func()) (settled bool)

// Hedge asks the nodes 0 to n-1 in turn, beginning with first. It returns the node that has settled the question,
// or -1. After a failure it asks the next node at once. After a silence it asks the next node too, and the silent
// one can still win. While it waits for a silent node, it asks the failed ones again, once in each HedgeDelay: they
// may be electing its successor.
//
// Tries of different nodes can run at the same time, those of one node cannot. All have ended when Hedge returns.
// Unless a node is silent, they run on the caller's goroutine.
func Hedge(ctx context.Context, n, first int, try Try) int {
	return HedgeIf(ctx, n, first, try, func(int) bool { return true })
}

// HedgeIf is Hedge with a condition: after a node's silence, the next one is asked only once allowed returns true for the silent one,
// or that has failed. allowed is called repeatedly.
func HedgeIf(ctx context.Context, n, first int, try Try, allowed func(silent int) bool) int {
	order := make([]int, n)
	for i := range order {
		order[i] = (first + i) % n
	}
	return hedge{try, allowed}.inTurn(ctx, order, nil)
}

type hedge struct {
	try     Try
	allowed func(silent int) bool
}

// inTurn asks the nodes of order. failed has the nodes that were asked before.
func (h hedge) inTurn(ctx context.Context, order, failed []int) int {
	for i, node := range order {
		winner, hedged := h.one(ctx, node, order[i+1:], slices.Concat(failed, order[:i]))
		if winner >= 0 || hedged || ctx.Err() != nil {
			return winner
		}
	}
	return -1
}

// one asks a node. If that is silent, it also asks the others, and hedged is true.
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

// awaitPermission waits until hedging is allowed, or the silent node's try has ended. It returns false if the question is settled.
func (h hedge) awaitPermission(ctx context.Context, silent int, ended <-chan struct{}) bool {
	for !h.allowed(silent) {
		if !sleep(ended, HedgeDelay/20) {
			break
		}
	}
	return ctx.Err() == nil
}
