package node

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// handOverEvery is how often a draining node checks that it does not lead.
const handOverEvery = time.Second

// runDrain fails /readyz, and returns after Config.ShutdownDelay or when ctx is done. A node that was never ready has no
// delay, because no load balancer sends it requests.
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

// mayGetRequests reports whether a load balancer may have found the node ready.
// /readyz passes a moment before announceReady ends.
func (n *Node) mayGetRequests() (ready bool) {
	select {
	case <-n.ready:
		return true
	default:
	}
	n.withSession(func(s *session) { ready = n.conditions(s).Err() == nil })
	return ready
}

// avoidLeading hands leadership over if this node has or gets it before ctx is done. Closing the cluster does so too, but it
// refuses the writes that other nodes forward meanwhile, and no load balancer can steer those away.
//
// It hands over only once. Two nodes that drain at the same time would otherwise pass leadership back and forth.
func (n *Node) avoidLeading(ctx context.Context) {
	for !n.handOver(ctx) {
		if !timeutil.Sleep(ctx, handOverEvery) {
			return
		}
	}
}

// handOver reports whether this node was the leader and has transferred its leadership.
func (n *Node) handOver(ctx context.Context) (done bool) {
	n.withSession(func(s *session) {
		if s.cluster.Status().Role != "leader" {
			return
		}
		if err := s.cluster.TransferLeadership(ctx, ""); err != nil { // usual for the only voter
			n.log.Debug("this node leads on while it drains", "reason", err)
			return
		}
		done = true
	})
	return done
}
