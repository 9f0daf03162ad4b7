package api

import (
	"github.com/dcann/dcann/registry"
)

// lineOrder finds the preceding line of a batch for each identifier. A line's identifier is known only when it has been parsed,
// and lines are parsed in parallel. So each line waits until the one before it has been placed.
type lineOrder struct {
	last   map[registry.ID]*batchItem // only the line whose turn it is uses this
	placed chan struct{}              // closed when all lines so far have been placed
}

// placeLine records a line's identifier, and returns the preceding line with that identifier, or nil. Call it exactly once.
type placeLine func(registry.ID) *batchItem

func newLineOrder() *lineOrder {
	o := &lineOrder{last: map[registry.ID]*batchItem{}, placed: make(chan struct{})}
	close(o.placed)
	return o
}

// next adds a line. Call it from one goroutine, in the order of the lines.
func (o *lineOrder) next(item *batchItem) placeLine {
	turn, placed := o.placed, make(chan struct{})
	o.placed = placed

	return func(id registry.ID) *batchItem {
		<-turn
		defer close(placed)

		previous := o.last[id]
		o.last[id] = item
		return previous
	}
}
