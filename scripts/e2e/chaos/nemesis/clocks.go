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

// wrongClock skews a voter's clock forward or back for a few seconds. Half of the time the voter is the leader. A third of the
// time the node is also restarted with the skewed clock.
func wrongClock(ctx context.Context, l *lane) (err error) {
	by := wrongBy(l.random.Float64(), l.random.IntN(2) == 0)
	starts := l.random.IntN(3) == 0
	n, err := l.either(ctx)
	if err != nil {
		return err
	}
	defer l.claims.free(n)

	l.config.Log.Info("wrong clock", "node", n.Name, "by", by, "starts", starts)
	defer func() { err = errors.Join(err, n.SetClockOffset(0)) }()
	if starts {
		n.Kill()
	}
	if err := errors.Join(n.SetClockOffset(by), n.Start()); err != nil {
		return err
	}

	l.expectUnready(ctx, n, by)
	l.recovered(ctx, WrongClock) // the other nodes must keep accepting writes
	l.pause(ctx, 500, 2500)
	if n.IsReady(ctx) {
		l.reportWrongClock(n, by)
	}

	if err := n.SetClockOffset(0); err != nil {
		return err
	}
	l.recovered(ctx, WrongClock, n)
	return nil
}

// These are the bounds of the injected clock offset. Nodes tolerate up to 5 s.
const (
	leastWrong = 6 * time.Second
	mostWrong  = 10 * 365 * 24 * time.Hour
)

// wrongBy returns a clock offset between leastWrong and mostWrong, negated if the parameter "back" is true. The parameter "part"
// is a fraction that selects the offset on a logarithmic scale, so that seconds are as likely as hours or years.
func wrongBy(part float64, back bool) time.Duration {
	by := time.Duration(float64(leastWrong) * math.Pow(float64(mostWrong)/float64(leastWrong), part))
	if back {
		return -by
	}
	return by
}

// expectUnready waits for n, whose clock is wrong, to report that it is not ready.
func (l *lane) expectUnready(ctx context.Context, n *fleet.Node, by time.Duration) {
	for deadline := time.Now().Add(recoveryTimeout); n.IsReady(ctx); l.pause(ctx, 50, 50) {
		if time.Now().After(deadline) {
			l.reportWrongClock(n, by)
			return
		}
	}
}

// reportWrongClock reports the violation that n is ready although its clock is wrong. It reports nothing if n has lost its data
// meanwhile, because n then has no stored time from which to detect the skew. Such a node is harmless: it never becomes the
// leader, because its clock disagrees with the other nodes' clocks.
func (l *lane) reportWrongClock(n *fleet.Node, by time.Duration) {
	if !n.HasClockFile() {
		return
	}
	l.config.Violation(history.Violation{Kind: history.WrongClock, Detail: fmt.Sprintf("%s is ready, and its clock is wrong by %v", n.Name, by)})
}
