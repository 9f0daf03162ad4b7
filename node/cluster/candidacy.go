package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry/wire"
)

// For so many election time-outs, a sick node leaves the election to fitter ones.
const (
	impairedWaits = 5
	unableWaits   = 8
)

// candidacy holds a sick node back from elections. It votes as always. Safe for concurrent use.
type candidacy struct {
	*core
	fitness *fitness

	led atomic.Int64 // when this node last knew a leader, in ns since clocks.epoch
}

// mayStand returns an error if this node must not ask for pre-votes now. A sick node stands in the end, since it
// may have the longest log, and all others may be sick too.
func (c *candidacy) mayStand() error {
	<-c.started
	sick := c.fitness.judge().all()
	waits := time.Duration(0)
	switch sick.grade() {
	case wire.Impaired:
		waits = impairedWaits
	case wire.Unable:
		waits = unableWaits
	}
	if c.fitness.storage.exhausted() || time.Since(c.fitness.clocks.epoch)-time.Duration(c.led.Load()) < waits*c.cfg.HeartbeatTimeout {
		return calls.Unavailable("node %s leaves the election to fitter nodes: %s", c.cfg.Name, sick)
	}
	return nil
}

// noteLeader notes that this node knows a leader now.
func (c *candidacy) noteLeader(now instant) { c.led.Store(int64(now.steady)) }

// refuses answers a TimeoutNow that must not reach Raft, and reports whether it did. That message skips the
// pre-vote, and a leader of an earlier release sends it without asking how fit this node is.
func (c *candidacy) refuses(rpc raft.RPC) bool {
	q, ok := rpc.Command.(*raft.TimeoutNowRequest)
	if !ok || len(q.ID) == 0 || c.fitness.contacts.inSurvey() { // no ID: the only voter has sent it to itself
		return false
	}
	sick := c.fitness.judge().present
	if sick.grade() != wire.Unable {
		return false
	}
	rpc.Respond(&raft.TimeoutNowResponse{}, calls.Unavailable("node %s is unable to lead: %s", c.cfg.Name, sick))
	return true
}
