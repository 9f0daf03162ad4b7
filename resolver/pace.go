package resolver

import (
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// This file fits the groups of a batch (prefetch.go) to the line to their country.
//
// A line is slow because it loses packets, or because it is thin, and a client cannot tell which. Loss limits each connection,
// so more of them help. But many connections overflow the queue of a thin line, and the single lookups beside the batch then lose
// packets until they miss their deadline. So a slow line gets a few connections, and compression, which helps in both cases.

const (
	groupTime     = 2 * time.Second // how long a group should take at most
	smallestGroup = 4               // the size to which groups shrink at most
	slowGroups    = 4               // how many groups share a slow line
)

// pace is what a batch has learnt about the line to one country.
type pace struct {
	size      int  // of a full group
	slow      bool // a group has arrived later than groupTime; this stays, since the measures against it make later groups quick
	delivered int  // bundles that have arrived so far
}

// observe sets the size of later groups, after a request has ended with so many bundles. deliveredBefore is p.delivered at its start.
//
// Together, the groups on a slow line should have what it delivers in groupTime. Its rate includes all groups that have arrived
// during the request. A quick request lowers nothing: the time of a small one is mostly the round trip.
func (p *pace) observe(bundles, deliveredBefore int, took time.Duration) {
	p.delivered += bundles
	meanwhile := p.delivered - deliveredBefore
	window := int(time.Duration(meanwhile) * groupTime / max(took, time.Millisecond))
	fitting := min(max(window/slowGroups, smallestGroup), wire.MaxBundles)

	if took <= groupTime {
		p.size = max(p.size, fitting)
		return
	}

	p.size = fitting
	if bundles > 0 { // a failure may be the node's, and the next one may be quick
		p.slow = true
	}
}
