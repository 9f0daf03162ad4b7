package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// fullDisk fills a node's disk, either completely or until the free space is below the node's min-free setting.
func fullDisk(ctx context.Context, l *lane) (err error) {
	left := int64(0)
	if l.random.IntN(2) == 0 {
		left = fleet.MinFreeDiskBytes * 3 / 4
	}
	n := l.fleet.Nodes()[l.random.IntN(fleet.VoterCount+1)]
	if claimed := l.claims.voter(); claimed != nil && !n.Replica {
		n = claimed // reuse the voter that another fault has claimed, to avoid waiting
	}
	if !l.claims.one(ctx, n) {
		return errSkipped
	}
	defer l.claims.free(n)

	l.config.Log.Info("full disk", "node", n.Name, "left", left)
	defer func() { err = errors.Join(err, n.UnfillDisk()) }()
	if err := n.FillDisk(left); err != nil {
		return err
	}
	l.pause(ctx, 500, 1200)

	if err := n.UnfillDisk(); err != nil {
		return err
	}
	l.recovered(ctx, FullDisk, n)
	return nil
}

const (
	stallOneIn = 40
	stall      = 12 * time.Second
)

// slowDisk freezes a disk repeatedly, which blocks its writes. With probability 1/stallOneIn, it instead freezes the disk once,
// for longer than cluster.Config.LogStall (10 s by default). A leader must then stop itself.
func slowDisk(ctx context.Context, l *lane) (err error) {
	stalls := l.random.IntN(stallOneIn) == 0
	n := l.fleet.Nodes()[l.random.IntN(fleet.VoterCount+1)]
	defer func() { err = errors.Join(err, n.ThawDisk()) }()

	if stalls {
		if !l.claims.one(ctx, n) {
			return errSkipped
		}
		defer l.claims.free(n)
		l.config.Log.Info("stalled disk", "node", n.Name)
		if err := n.FreezeDisk(); err != nil {
			return err
		}
		l.pause(ctx, int(stall/time.Millisecond), int(stall/time.Millisecond))
		if err := n.ThawDisk(); err != nil {
			return err
		}
		l.recovered(ctx, SlowDisk, n)
		return nil
	}

	l.config.Log.Info("slow disk", "node", n.Name)
	for range 4 + l.random.IntN(5) {
		if err := n.FreezeDisk(); err != nil {
			return err
		}
		l.pause(ctx, 40, 250)
		if err := n.ThawDisk(); err != nil {
			return err
		}
		l.pause(ctx, 5, 40)
	}
	return nil
}
