package node

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// handOverEvery is how often a draining node checks whether it is the leader.
const handOverEvery = time.Second

// runDrain makes /readyz fail, and returns after Config.ShutdownDelay or when ctx is done. A node that was never ready skips the
// delay, because no load balancer sends requests to such a node.
func (n *Node) runDrain(ctx context.Context) {
	var delay time.Duration
	if n.mayGetRequests() {
		delay = n.config.ShutdownDelay
	}

	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if delay > 0 {
		work.Go(func() { n.avoidLeading(ctx) })
	}
	n.drain.Run(ctx, delay, n.log)
}

// mayGetRequests reports whether a load balancer may have seen the node as ready. Checking n.ready is not enough, because /readyz
// starts to pass slightly before announceReady closes that channel.
func (n *Node) mayGetRequests() (ready bool) {
	select {
	case <-n.ready:
		return true
	default:
	}
	n.withSession(func(s *session) { ready = n.conditions(s).Err() == nil })
	return ready
}

// avoidLeading transfers leadership away if this node is or becomes the leader before ctx is done. Closing the cluster would also
// transfer leadership, but too late. A closing cluster rejects the writes that other nodes forward, and no load balancer can
// redirect those writes.
//
// avoidLeading transfers only once. Two nodes that drain at the same time would otherwise pass leadership back and forth.
func (n *Node) avoidLeading(ctx context.Context) {
	for !n.handOver(ctx) {
		if !timeutil.Sleep(ctx, handOverEvery) {
			return
		}
	}
}

// handOver transfers leadership if this node is the leader, and reports whether it did.
func (n *Node) handOver(ctx context.Context) (done bool) {
	n.withSession(func(s *session) {
		if s.cluster.Status().Role != "leader" {
			return
		}
		if err := s.cluster.TransferLeadership(ctx, ""); err != nil { // expected if this is the only voter
			n.log.Debug("this node leads on while it drains", "reason", err)
			return
		}
		done = true
	})
	return done
}
