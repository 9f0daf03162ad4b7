package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
)

// errNotNamed is how a suits function passes over a voter that the operator did not name.
var errNotNamed = errors.New("another node was chosen to become the leader")

// anyVoter suits a leader that is about to leave.
func anyVoter(candidate) error { return nil }

// handOver hands leadership to the fittest voter that has caught up and that suits accepts.
func (l *leadership) handOver(ctx context.Context, suits func(candidate) error) error {
	to, err := l.successor(ctx, suits)
	if err != nil {
		return err
	}
	return l.transferTo(to)
}

// handOverAsTold is handOver for an operator. to may be empty. It refuses a voter that would hand leadership back.
func (l *leadership) handOverAsTold(ctx context.Context, to string) error {
	own := l.fitness.judge().all().rank()
	return l.handOver(ctx, func(c candidate) error {
		if to != "" && c.name != to {
			return errNotNamed
		}
		if !c.healed && c.sick.rank() > own {
			return fmt.Errorf("node %s is less healthy than the current leader, "+
				"so it should not become the leader (%s)", c.name, c.sick)
		}
		return nil
	})
}

// successor names the next leader. It gives a voter that suits Config.LeaderWait to catch up; writes go on meanwhile.
func (l *leadership) successor(ctx context.Context, suits func(candidate) error) (string, error) {
	index := l.raft.CommitIndex()
	began := time.Now()
	for l.raft.State() == raft.Leader {
		to, behind, why := l.survey(ctx, index, suits).choose(suits)
		if to != "" {
			return to, nil
		}
		if !behind || time.Since(began) > l.cfg.LeaderWait {
			return "", calls.Unavailable("%s, so %s leads on: see dcann cluster status --config FILE, and try again", why, l.cfg.Name)
		}
		time.Sleep(2 * leaderPoll)
	}
	return "", calls.ErrNoLeader
}

// choose returns the next leader, or else why there is none, and whether a voter only has to catch up.
func (s survey) choose(suits func(candidate) error) (to string, behind bool, why string) {
	var reasons []string
	for _, c := range s.answered {
		switch err := suits(c); {
		case err == nil && c.caughtUp:
			return c.name, false, ""
		case err == nil:
			behind = true
			reasons = append(reasons, fmt.Sprintf("node %s has not caught up", c.name))
		case !errors.Is(err, errNotNamed):
			reasons = append(reasons, err.Error())
		}
	}
	for _, c := range s.silent {
		if suits(c) == nil {
			reasons = append(reasons, fmt.Sprintf("node %s does not answer (%v)", c.name, c.silence))
		}
	}
	if len(reasons) == 0 {
		return "", false, "no other node votes"
	}
	return "", behind, strings.Join(reasons, ", and ")
}

// transferTo has Raft transfer leadership. Raft never chooses the node: it would take a dead one too.
func (l *leadership) transferTo(to string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 4*l.cfg.HeartbeatTimeout)
	defer cancel()
	address, _ := l.others.AddressOf(to)
	err := l.await(ctx, l.raft.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(address)))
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
			l.fail(fmt.Errorf("a leadership transfer has not ended after %s, and is blocking all writes: the node must be restarted",
				stuck.Round(time.Millisecond)))
			return
		}
	}
}
