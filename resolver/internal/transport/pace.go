package transport

import "time"

// This file fits the bulk requests of a batch, called groups, to the network link to their country.
//
// A link is slow because it loses packets, or because it has little bandwidth, and a client cannot tell which. Loss limits each
// connection, so more of them help. But many connections overflow the queue of a narrow link, and the single lookups beside the batch
// then lose packets until they miss their deadline. So a slow link gets a few connections, and compression, which helps in both cases.

const (
	GroupTime  = 2 * time.Second // how long a group should take at most
	SlowGroups = 4               // how many groups share a slow link

	smallestGroup = 4 // the size to which groups shrink at most
)

// Pace is what a batch has learnt about the link to one country.
type Pace struct {
	Size      int  // of a full group
	Slow      bool // a group has taken longer than GroupTime; this stays, since the measures against it make later groups quick
	Delivered int  // records that have arrived so far

	largest int
}

// NewPace returns the pace of a new batch, whose groups have at most largest records.
func NewPace(largest int) Pace { return Pace{Size: largest, largest: largest} }

// Observe sets the size of later groups, after a request has ended with so many records. deliveredBefore is p.Delivered at its start.
//
// Together, the groups on a slow link should have what it delivers in GroupTime. Its rate includes all groups that have arrived
// during the request. A quick request lowers nothing: the time of a small one is mostly the round trip.
func (p *Pace) Observe(records, deliveredBefore int, took time.Duration) {
	p.Delivered += records
	meanwhile := p.Delivered - deliveredBefore
	window := int(time.Duration(meanwhile) * GroupTime / max(took, time.Millisecond))
	fitting := min(max(window/SlowGroups, smallestGroup), p.largest)

	if took <= GroupTime {
		p.Size = max(p.Size, fitting)
		return
	}

	p.Size = fitting
	if records > 0 { // a failure may be the node's, and the next one may be quick
		p.Slow = true
	}
}
