package transport

import "time"

// This file adapts the bulk requests of a batch, called groups, to the network link to their country.
//
// A link is slow because it loses packets, or because it has little bandwidth, and a client cannot tell which. Loss
// limits each connection, so more of them help. But many connections overflow the queue of a narrow link, and the
// single lookups beside the batch then lose packets until they miss their deadline. So a slow link gets a few
// connections, and compression, which helps in both cases.

const (
	GroupTime  = 2 * time.Second // target for the maximum duration of a group
	SlowGroups = 4               // the number of concurrent groups on a slow link

	smallestGroup = 4 // the minimum group size
)

// Pace is what a batch has learnt about the link to one country.
type Pace struct {
	Size      int  // the current maximum number of records in a group
	Slow      bool // a group took longer than GroupTime; never reset, since the adaptation itself speeds up later groups
	Delivered int  // records that have arrived so far

	largest int
}

// NewPace returns the pace of a new batch, whose groups have at most largest records.
func NewPace(largest int) Pace { return Pace{Size: largest, largest: largest} }

// Observe adjusts the size of later groups after a request has ended. records is the number that it delivered, and
// deliveredBefore is p.Delivered at its start.
//
// The concurrent groups on a slow link should together hold what the link delivers in GroupTime. The link's rate is
// measured over all groups that arrived during the request. A fast request never reduces the size, because a small
// request's duration is mostly round-trip time.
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
	if records > 0 { // a failed request may be the node's fault, and does not show that the link is slow
		p.Slow = true
	}
}
