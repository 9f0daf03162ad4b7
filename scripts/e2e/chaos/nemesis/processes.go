package nemesis

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

func killLeader(ctx context.Context, l *lane) error { return l.kill(ctx, KillLeader, l.leader) }

func killFollower(ctx context.Context, l *lane) error { return l.kill(ctx, KillFollower, l.follower) }

// The method kill claims a node, kills it and starts it again, either at once or after the other nodes have noticed.
func (l *lane) kill(ctx context.Context, kind Kind, claim func(context.Context) (*fleet.Node, error)) error {
	n, err := claim(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)

	l.config.Log.Info("kill", "node", n.Name)
	if !n.Kill() {
		return errors.Join(errSkipped, n.Start())
	}
	l.pause(ctx, 0, 300)
	if err := n.Start(); err != nil {
		return err
	}
	l.recovered(ctx, kind, n)
	return nil
}

func stopLeader(ctx context.Context, l *lane) error {
	n, err := l.leader(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)
	return l.freeze(ctx, StopLeader, n, 1200, 2400)
}

func stopFollower(ctx context.Context, l *lane) error {
	if l.random.IntN(4) == 0 {
		return l.freeze(ctx, StopFollower, l.fleet.Replica(), 300, 1200)
	}
	n, err := l.follower(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)
	return l.freeze(ctx, StopFollower, n, 300, 1200)
}

func (l *lane) freeze(ctx context.Context, kind Kind, n *fleet.Node, least, most int) error {
	l.config.Log.Info("freeze", "node", n.Name)
	defer n.Unfreeze()
	if !n.Freeze() {
		return errSkipped
	}
	l.pause(ctx, least, most)
	n.Unfreeze()
	l.recovered(ctx, kind)
	return nil
}

// powerCut cuts the power of the leader or of a follower.
func powerCut(ctx context.Context, l *lane) error {
	n, err := l.either(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)

	l.config.Log.Info("power cut", "node", n.Name)
	if err := n.CutPower(); err != nil {
		return err
	}
	l.pause(ctx, 0, 300)

	if err := n.Start(); err != nil {
		return err
	}
	l.recovered(ctx, PowerCut, n)
	return nil
}

func restartAll(ctx context.Context, l *lane) error {
	cut := l.random.IntN(2) == 0 && l.fleet.SupportsDiskFaults()
	if !l.claims.everyone(ctx) {
		return errSkipped
	}
	defer l.claims.free(nil)

	l.config.Log.Info("restart all", "power_cut", cut)
	nodes := l.fleet.Nodes()
	errs := make([]error, len(nodes))
	// Kill all nodes concurrently, so that none notices the others' failure.
	var down sync.WaitGroup
	for _, n := range nodes {
		down.Go(func() { n.Kill() })
	}
	down.Wait()

	for i, n := range nodes {
		if cut {
			errs[i] = n.CutPower()
		}
		errs[i] = errors.Join(errs[i], n.Start())
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	l.recovered(ctx, RestartAll, nodes...)
	return nil
}

// stalledLog stops draining a voter's server log, usually the leader's. It claims no node, because the registry must keep
// acknowledging writes meanwhile.
func stalledLog(ctx context.Context, l *lane) error {
	n := l.fleet.VoterNodes()[l.random.IntN(fleet.VoterCount)]
	leads := l.random.IntN(2) == 0
	if leader, _ := l.fleet.LeaderAndTerm(ctx); leads && leader != nil {
		n = leader
	}
	l.config.Log.Info("stalled log", "node", n.Name)
	n.StallServerLog()
	defer n.ResumeServerLog()
	l.pause(ctx, 500, 3000)
	l.recovered(ctx, StalledLog)
	return nil
}
