package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
)

// stepDownForClock stops a leader whose clock is wrong or doubted from proposing. If a majority has reported
// its clocks, it also hands leadership over. If no other node can lead, writers are told why nothing is
// written. While this node leads, lead tries again.
func (o *office) stepDownForClock(why error) {
	o.leadership.Store(nil)
	if to, known := o.successor(); known && (to == "" || o.handOver(to) != nil) {
		o.clockFault.Store(&why)
	}
}

// successor is the voter to which leadership can go: its clock agrees with a majority's and is not doubted,
// and its log is the longest among these voters. A voter with a wrong clock would hand leadership back. name
// is empty if there is none. known is false if no majority has reported its clocks lately.
func (o *office) successor() (name string, known bool) {
	now := o.clocks.instant()
	ahead, known := o.reports.clockOffset(now)
	reports, _ := o.reports.clocksHeard(now)
	last := uint64(0)
	for of, h := range reports {
		if of != o.cfg.Name && h.Doubt == "" && (h.ahead+ahead).Abs() <= MaxClockOffset && h.Last >= last {
			name, last = of, h.Last
		}
	}
	return name, known
}

// stepDownUnheard hands over the leadership of a node that the others cannot call. They may know it at a
// wrong address, or something between them lets messages pass in one direction only. Its heartbeats arrive,
// so no other node stands for election. But no report reaches the leader, and no forwarded write.
//
// If every other voter has failed to take over, stepDownUnheard ends the node, so that the others elect a
// leader. It does not let Raft choose the next leader: Raft would always choose the same node, which may have
// the same problem.
func (o *office) stepDownUnheard() {
	silent, others := o.reports.unheardVoters()
	what := fmt.Sprintf("node %s was elected %s ago and hears nothing from %s, of whom a majority must report: expected them to reach it at %s",
		o.cfg.Name, o.cfg.ReportWait, strings.Join(silent, ", "), o.cfg.Address)
	if len(others) == 0 || o.failedHandOvers > len(others) {
		o.fail(fmt.Errorf("%s; and leadership could not be handed over", what))
		return
	}
	o.cfg.OnChange(what + "; it hands leadership over")
	if o.failedHandOvers == 0 {
		o.firstSuccessor = rand.IntN(len(others))
	}
	if o.handOver(others[(o.firstSuccessor+o.failedHandOvers)%len(others)]) != nil {
		o.failedHandOvers++
	}
}

// handOver hands leadership to the node whose name is in to. If to is empty, Raft chooses the node.
func (o *office) handOver(to string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 4*o.cfg.HeartbeatTimeout)
	defer cancel()
	f := o.raft.LeadershipTransfer
	if to != "" {
		address, _ := o.others.AddressOf(to)
		f = func() raft.Future {
			return o.raft.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(address))
		}
	}
	err := o.await(ctx, f())
	if ctx.Err() == nil && !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		o.newTransfer.Store(true)
	}
	if err != nil {
		o.transferring.Store(true) // it may still be under way: watchTransfers finds out
		return calls.Unavailable("leadership was not handed over: %v; node %s leads on", err, o.cfg.Name)
	}
	return nil
}

// watchTransfers ends the node when Raft refuses writes because of a leadership transfer that does not end.
// That is a known defect of Raft when a transfer is interrupted (DESIGN 9), and only a restart helps.
//
// Once a write was refused, watchTransfers appends entries to find out whether Raft still refuses: other
// writes may be rare.
func (o *office) watchTransfers() {
	tick := time.NewTicker(o.cfg.HeartbeatTimeout)
	defer tick.Stop()
	var refused stopwatch
	for {
		select {
		case <-tick.C:
		case <-o.quit:
			return
		}
		if refused.running() && !o.transferring.Load() && o.leading() != nil {
			ctx, cancel := context.WithTimeout(context.Background(), o.cfg.HeartbeatTimeout)
			_, _ = o.appendTick(ctx)
			cancel()
		}
		if !o.transferring.Swap(false) || o.raft.State() != raft.Leader {
			refused = stopwatch{}
			continue
		}
		if o.newTransfer.Swap(false) {
			refused = stopwatch{}
		}
		if stuck := refused.lap(time.Now(), 2*o.cfg.HeartbeatTimeout); stuck > o.cfg.TransferStall {
			o.fail(fmt.Errorf("a leadership transfer has not ended for %s, and Raft refuses writes meanwhile: the node must be started anew", stuck.Round(time.Millisecond)))
			return
		}
	}
}
