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
func (l *leadership) stepDownForClock(why error) {
	l.current.Store(nil)
	if to, known := l.successor(); known && (to == "" || l.handOver(to) != nil) {
		l.clockFault.Store(&why)
	}
}

// successor is the voter to which leadership can go: its clock agrees with a majority's and is not doubted,
// and its log is the longest among these voters. A voter with a wrong clock would hand leadership back. name
// is empty if there is none. known is false if no majority has reported its clocks lately.
func (l *leadership) successor() (name string, known bool) {
	now := l.clocks.instant()
	ahead, known := l.reports.clockOffset(now)
	reports, _ := l.reports.clocksHeard(now)
	last := uint64(0)
	for of, h := range reports {
		if of != l.cfg.Name && h.Doubt == "" && (h.ahead+ahead).Abs() <= MaxClockOffset && h.Last >= last {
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
func (l *leadership) stepDownUnheard() {
	silent, others := l.reports.unheardVoters()
	what := fmt.Sprintf("node %s was elected %s ago and hears nothing from %s, of whom a majority must report: expected them to reach it at %s",
		l.cfg.Name, l.cfg.ReportWait, strings.Join(silent, ", "), l.cfg.Address)
	if len(others) == 0 || l.failedHandOvers > len(others) {
		l.fail(fmt.Errorf("%s; and leadership could not be handed over", what))
		return
	}
	l.cfg.OnChange(what + "; it hands leadership over")
	if l.failedHandOvers == 0 {
		l.firstSuccessor = rand.IntN(len(others))
	}
	if l.handOver(others[(l.firstSuccessor+l.failedHandOvers)%len(others)]) != nil {
		l.failedHandOvers++
	}
}

// handOver hands leadership to the node whose name is in to. If to is empty, Raft chooses the node.
func (l *leadership) handOver(to string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 4*l.cfg.HeartbeatTimeout)
	defer cancel()
	f := l.raft.LeadershipTransfer
	if to != "" {
		address, _ := l.others.AddressOf(to)
		f = func() raft.Future {
			return l.raft.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(address))
		}
	}
	err := l.await(ctx, f())
	if ctx.Err() == nil && !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		l.newTransfer.Store(true)
	}
	if err != nil {
		l.transferring.Store(true) // it may still be under way: watchTransfers finds out
		return calls.Unavailable("leadership was not handed over: %v; node %s leads on", err, l.cfg.Name)
	}
	return nil
}

// watchTransfers ends the node when Raft refuses writes because of a leadership transfer that does not end.
// That is a known defect of Raft when a transfer is interrupted (DESIGN 9), and only a restart helps.
//
// Once a write was refused, watchTransfers appends entries to find out whether Raft still refuses: other
// writes may be rare.
func (l *leadership) watchTransfers() {
	tick := time.NewTicker(l.cfg.HeartbeatTimeout)
	defer tick.Stop()
	var refused stopwatch
	for {
		select {
		case <-tick.C:
		case <-l.quit:
			return
		}
		if refused.running() && !l.transferring.Load() && l.leading() != nil {
			ctx, cancel := context.WithTimeout(context.Background(), l.cfg.HeartbeatTimeout)
			_, _ = l.appendTick(ctx)
			cancel()
		}
		if !l.transferring.Swap(false) || l.raft.State() != raft.Leader {
			refused = stopwatch{}
			continue
		}
		if l.newTransfer.Swap(false) {
			refused = stopwatch{}
		}
		if stuck := refused.lap(time.Now(), 2*l.cfg.HeartbeatTimeout); stuck > l.cfg.TransferStall {
			l.fail(fmt.Errorf("a leadership transfer has not ended for %s, and Raft refuses writes meanwhile: the node must be started anew", stuck.Round(time.Millisecond)))
			return
		}
	}
}
