package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// The function members removes a node from the cluster, wipes the node, and adds it again. It picks a follower that votes one
// time in four, and the replica otherwise.
func members(ctx context.Context, l *lane) error {
	n := l.fleet.Replica()
	if l.random.IntN(4) == 0 {
		var err error
		if n, err = l.follower(ctx); err != nil {
			return err
		}
	} else if !l.claims.one(ctx, n) {
		return errSkipped
	}
	defer l.claims.free(n)

	l.config.Log.Info("remove", "node", n.Name)
	leave := func(ctx context.Context, leader *fleet.Node) error { return remove(ctx, leader, n) }
	if !l.insist(ctx, n.Name+" cannot be removed", leave) {
		return nil
	}

	if err := n.WipeData(); err != nil {
		return err
	}
	if err := n.Start(); err != nil {
		return err
	}

	join := func(ctx context.Context, leader *fleet.Node) error { return leader.AddMember(ctx, n) }
	if l.insist(ctx, n.Name+" was removed and wiped, and cannot join again", join) {
		l.recovered(ctx, RemoveAndRejoin, n)
	}
	return nil
}

// diskLost wipes a voter and restarts it. diskLost returns only when the node is a voter again. Until then, the loss of another
// voter would break the quorum.
func diskLost(ctx context.Context, l *lane) error {
	n, err := l.follower(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)

	l.config.Log.Info("disk lost", "node", n.Name)
	if err := n.WipeData(); err != nil {
		return err
	}
	if err := n.Start(); err != nil {
		return err
	}

	// Wait for the node to be ready before checking its voter status. Until the node is readmitted, the leader may still report
	// the status from before the wipe.
	l.recovered(ctx, DiskLost, n)
	l.insist(ctx, n.Name+" lost its disk, and does not get its vote back",
		func(ctx context.Context, leader *fleet.Node) error { return votes(ctx, leader, n) })
	return nil
}

// The function votes returns nil if the leader reports n as a healthy voter.
func votes(ctx context.Context, leader, n *fleet.Node) error {
	o, err := leader.ClusterOverview(ctx)
	if err != nil {
		return err
	}
	for _, member := range o.Nodes {
		isHealthyVoter := member.Name == n.Name && member.Voter && member.Healthy
		if isHealthyVoter && o.Leader != "" {
			return nil
		}
	}
	return errNotYet
}

var errNotYet = errors.New("it does not vote yet")

// remove removes n from the cluster. It also succeeds if n is already gone, since the response to an earlier call may have been
// lost.
func remove(ctx context.Context, leader, n *fleet.Node) error {
	failed := leader.RemoveMember(ctx, n)
	if failed == nil {
		return nil
	}

	o, err := leader.ClusterOverview(ctx)
	if err != nil || o.Leader != leader.Name {
		return failed
	}
	for _, member := range o.Nodes {
		if member.Name == n.Name {
			return failed
		}
	}
	return nil
}

func transfer(ctx context.Context, l *lane) error {
	pick := l.random.IntN(fleet.VoterCount)
	leader, _ := l.fleet.LeaderAndTerm(ctx)
	if leader == nil {
		return errSkipped
	}
	var to *fleet.Node // the next leader; nil means any voter
	if pick < fleet.VoterCount-1 {
		to = l.others(leader)[pick]
	}

	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := leader.TransferLeadership(ctx, to); err != nil {
		l.config.Log.Info("not transferred", "error", err)
		return errSkipped
	}
	return nil
}

// insist retries an action against the current leader until the action succeeds, as an operator would during an outage. It
// continues even if the run has ended. After recoveryTimeout it reports a violation with the given failure message, and returns
// false.
func (l *lane) insist(ctx context.Context, failure string, what func(context.Context, *fleet.Node) error) bool {
	ctx = context.WithoutCancel(ctx)
	for deadline := time.Now().Add(recoveryTimeout); time.Now().Before(deadline); l.pause(ctx, 100, 100) {
		leader, _ := l.fleet.LeaderAndTerm(ctx)
		if leader == nil {
			continue
		}
		ask, cancel := context.WithTimeout(ctx, 15*time.Second)
		err := what(ask, leader)
		cancel()
		if err == nil {
			return true
		}
		l.config.Log.Info("refused", "leader", leader.Name, "error", err)
	}

	l.config.Violation(history.Violation{Kind: history.NoRecovery, Detail: failure})
	return false
}
