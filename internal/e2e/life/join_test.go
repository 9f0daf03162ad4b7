//go:build e2e && linux

package life

import (
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/e2e/chaos/fleet"
	"github.com/dcann/dcann/internal/testkit"
)

// passportBytes is less than a passport takes, both in the state and in the Raft log.
const passportBytes = 1000

// joinSlowly joins the replica over a line so thin that the leader scrubs during the copy.
func (o *operator) joinSlowly() error {
	if err := o.awaitTruncatedLogs(); err != nil {
		return err
	}
	leader, termBefore, err := o.awaitLeader()
	if err != nil {
		return err
	}

	began := time.Now()
	if err := o.copyState(leader); err != nil {
		return fmt.Errorf("join: %w", err)
	}

	_, term, err := o.awaitLeader()
	if err != nil {
		return err
	}
	if term == termBefore {
		sent, err := o.metric(leader, "dcann_raft_states_sent_total")
		if err != nil {
			return err
		}
		if sent != 1 {
			return fmt.Errorf("%s has begun %.0f copies of its state for the join: expected 1", leader.Name, sent)
		}
	}

	o.logf("the replica has joined in %.0f s", time.Since(began).Seconds())
	o.joined.Store(true)
	return nil
}

// awaitTruncatedLogs waits until scrubs have cut the old passports from each voter's Raft log, so that a join needs a copy.
func (o *operator) awaitTruncatedLogs() error {
	for _, n := range o.VoterNodes() {
		err := poll(o.ctx, o.eraseWithin, func() error {
			size, err := o.metric(n, "dcann_raft_log_bytes")
			if err == nil && size > oldPassports*passportBytes {
				return fmt.Errorf("no scrub has cut the Raft log of %s, which has %.0f bytes", n.Name, size)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// copyState returns when the replica has installed a copy and is ready.
func (o *operator) copyState(leader *fleet.Node) error {
	const stateBytes = oldPassports * passportBytes
	o.line.rate.Store(int64(stateBytes / o.copyTime.Seconds()))
	defer o.line.rate.Store(0)

	replica := o.Replica()
	if err := replica.Start(); err != nil {
		return err
	}
	err := o.await(func() error {
		_, err := o.NodeCommand(o.ctx, leader, "join", "--replica", replica.Name+"="+replica.Address)
		return err
	})
	if err != nil {
		return err
	}

	underWay := func() bool { return o.line.carried.Load() > stateBytes/4 }
	if err := o.await(testkit.Condition("the copy is under way", underWay)); err != nil {
		return err
	}
	o.logf("the copy is under way; the line stands still for %v", o.stall)
	o.line.stall(o.ctx, o.stall)

	installed := func() bool { return copiesOf(replica) > 0 }
	if err := o.await(testkit.Condition("the replica logs that it has installed a copy", installed)); err != nil {
		return err
	}
	return o.awaitReady(replica)
}
