package api

import (
	"github.com/dcann/dcann/registry"
)

// lineOrder finds, for each line of a batch, the preceding line with the same identifier. Lines are parsed in parallel, and a
// line's identifier is known only after parsing. Each line therefore waits until the line before it has recorded its identifier.
type lineOrder struct {
	// The map "last" holds the latest line for each identifier. Only one line's goroutine at a time accesses the map.
	last   map[registry.ID]*batchItem
	placed chan struct{} // closed when all lines so far have recorded their identifiers
}

// placeLine records a line's identifier, and returns the preceding line with that identifier, or nil. Call it exactly once.
type placeLine func(registry.ID) *batchItem

func newLineOrder() *lineOrder {
	o := &lineOrder{last: map[registry.ID]*batchItem{}, placed: make(chan struct{})}
	close(o.placed)
	return o
}

// The method next adds a line. Call the method from one goroutine, in the order of the lines.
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
