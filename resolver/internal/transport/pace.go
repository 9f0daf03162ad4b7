package transport

import "time"

// This file adapts a batch's bulk requests to the speed of the network link to the country. A bulk request is called a group.
//
// A link can be slow because it loses packets or because it has little bandwidth, and a client cannot distinguish the two. Packet
// loss limits each connection's rate, so more connections help. But many connections overflow the queue of a low-bandwidth link.
// Concurrent single lookups then lose packets until they miss their deadline. A slow link therefore gets only a few connections.
// Its responses are also compressed, which helps against both packet loss and low bandwidth.

const (
	TargetGroupDuration = 2 * time.Second // how long one bulk request should take at most
	MaxGroupsOnSlowLink = 4               // the number of concurrent bulk requests on a slow link

	smallestGroup = 4 // the minimum group size
)

// BulkRequestSizer sizes a batch's bulk requests (groups) according to the measured speed of the link to one country.
type BulkRequestSizer struct {
	Size int // the current maximum number of records in a group
	// Slow is set once a group has exceeded TargetGroupDuration. It is never cleared: later groups are smaller, so their quick
	// arrival does not show that the link has become fast.
	Slow      bool
	Delivered int // records that have arrived so far

	largest int
}

// NewBulkRequestSizer returns the sizer for a new batch whose groups may have up to the given number of records.
func NewBulkRequestSizer(maxRecords int) BulkRequestSizer {
	return BulkRequestSizer{Size: maxRecords, largest: maxRecords}
}

// AdjustSize adjusts the size of later groups after a bulk request has ended. deliveredRecords is the number of records that the
// request delivered, and deliveredBefore is the value of p.Delivered when the request began.
//
// The link's rate is measured over all groups that arrived during the request. The size is chosen so that MaxGroupsOnSlowLink
// concurrent groups take TargetGroupDuration at that rate. A fast request never reduces the size, because a small request's
// duration is mostly round-trip time.
func (p *BulkRequestSizer) AdjustSize(deliveredRecords, deliveredBefore int, took time.Duration) {
	p.Delivered += deliveredRecords
	meanwhile := p.Delivered - deliveredBefore
	window := int(time.Duration(meanwhile) * TargetGroupDuration / max(took, time.Millisecond))
	fitting := min(max(window/MaxGroupsOnSlowLink, smallestGroup), p.largest)

	if took <= TargetGroupDuration {
		p.Size = max(p.Size, fitting)
		return
	}

	p.Size = fitting
	if deliveredRecords > 0 { // a failed request does not prove a slow link: the node may be at fault
		p.Slow = true
	}
}
