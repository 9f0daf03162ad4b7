package nemesis

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// rolledBack replaces a voter's data with an older copy, as restoring a machine image does. Half of the time, all nodes go down
// with the voter.
func rolledBack(ctx context.Context, l *lane) error {
	together := l.random.IntN(2) == 0
	n, err := l.follower(ctx)
	if err != nil {
		return err
	}
	l.config.Log.Info("data kept", "node", n.Name)
	err = errors.Join(n.SaveDataForRollback(), n.Start())
	if err == nil {
		l.recovered(ctx, RolledBack, n)
	}
	l.claims.free(n)
	switch {
	// Another fault has filled the node's disk, or wiped it.
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, fs.ErrNotExist):
		return errSkipped
	case err != nil:
		return err
	}
	l.pause(ctx, 0, 3000) // other faults may hit the node meanwhile

	if !l.claims.everyone(ctx) {
		return errSkipped
	}
	defer l.claims.free(nil)
	well, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	if err := l.fleet.WaitHealthy(well); err != nil && ctx.Err() == nil {
		l.config.Violation(history.Violation{Kind: history.NoRecovery, Detail: fmt.Sprintf("%v after every fault was repaired: %v", recoveryTimeout, err)})
		return errSkipped
	}
	l.pause(ctx, progressExchangeMillis, progressExchangeMillis)
	if ctx.Err() != nil {
		return errSkipped
	}
	l.config.Log.Info("data rolled back", "node", n.Name, "together", together)
	if together {
		err = l.rollBackTogether(ctx, n)
	} else {
		err = errors.Join(n.RollBackData(), n.Start())
	}
	if err != nil {
		return err
	}
	l.recovered(ctx, RolledBack, l.fleet.Nodes()...)
	l.insist(ctx, n.Name+" was rolled back, and does not get its vote back",
		func(ctx context.Context, leader *fleet.Node) error { return votes(ctx, leader, n) })
	return nil
}

// progressExchangeMillis is how long the nodes may need to record each other's progress. The nodes exchange their progress every
// second, and can detect a rollback only if the restored data is older than the last exchange.
const progressExchangeMillis = 4000

// rollBackTogether kills a second voter, so that it misses some acknowledged writes. It then kills all nodes and rolls n back,
// which leaves those writes on only one voter. It restarts n and the second voter before the other nodes. If n did not detect its
// rollback and voted, these two would form a quorum, and the writes would be lost.
func (l *lane) rollBackTogether(ctx context.Context, n *fleet.Node) error {
	others := l.others(n)
	behind := others[l.random.IntN(len(others))]
	behind.Kill()
	l.recovered(ctx, RolledBack)
	l.pause(ctx, 100, 500)

	for _, other := range l.fleet.Nodes() {
		other.Kill()
	}
	err := errors.Join(n.RollBackData(), n.Start(), behind.Start())
	l.pause(ctx, 1500, 2500)
	for _, other := range l.fleet.Nodes() {
		err = errors.Join(err, other.Start())
	}
	return err
}
