package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// wrongClock sets the clock of a voter wrong for some seconds, forward or back. Half of the time this is the
// leader's clock. A third of the time the node is also restarted with the wrong clock.
func wrongClock(ctx context.Context, l *lane) (err error) {
	by := wrongBy(l.random.Float64(), l.random.IntN(2) == 0)
	starts := l.random.IntN(3) == 0
	n, err := l.either(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)

	l.config.Log.Info("wrong clock", "node", n.Name, "by", by, "starts", starts)
	defer func() { err = errors.Join(err, n.SetClock(0)) }()
	if starts {
		n.Kill()
	}
	if err := errors.Join(n.SetClock(by), n.Start()); err != nil {
		return err
	}

	l.distrusted(ctx, n, by)
	l.recovered(ctx, WrongClock) // the other nodes go on
	l.pause(ctx, 500, 2500)
	if n.Ready(ctx) {
		l.trusted(n, by)
	}

	if err := n.SetClock(0); err != nil {
		return err
	}
	l.recovered(ctx, WrongClock, n)
	return nil
}

// By how much a clock is wrong, at least and at most. Up to 5 s are allowed.
const (
	leastWrong = 6 * time.Second
	mostWrong  = 10 * 365 * 24 * time.Hour
)

// wrongBy returns a time between leastWrong and mostWrong, or its negative if back is true. part, between 0
// and 1, selects it on a logarithmic scale: seconds are as frequent as hours or years.
func wrongBy(part float64, back bool) time.Duration {
	by := time.Duration(float64(leastWrong) * math.Pow(float64(mostWrong)/float64(leastWrong), part))
	if back {
		return -by
	}
	return by
}

// distrusted expects a node whose clock is wrong to say that it is not ready.
func (l *lane) distrusted(ctx context.Context, n *fleet.Node, by time.Duration) {
	for deadline := time.Now().Add(patience); n.Ready(ctx); l.pause(ctx, 50, 50) {
		if time.Now().After(deadline) {
			l.trusted(n, by)
			return
		}
	}
}

// trusted reports a violation: a node trusts a wrong clock. A node that has lost its disk meanwhile is an
// exception. It remembers no other time. It does no harm, either: the other nodes' clocks disagree with it,
// so it never leads.
func (l *lane) trusted(n *fleet.Node, by time.Duration) {
	if !n.RemembersClock() {
		return
	}
	l.config.Violation(history.Violation{Kind: history.WrongClock, Detail: fmt.Sprintf("%s is ready, and its clock is wrong by %v", n.Name, by)})
}
