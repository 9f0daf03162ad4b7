package nemesis

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// PersistentFault is a fault of one voter that lasts until it is healed. The fleet must support network, disk and clock faults.
type PersistentFault struct {
	Name    string
	MayLead bool // the node can still work as leader despite the fault
	Begin   func(context.Context, TargetVoter) (heal func() error, _ error)
}

// TargetVoter is the voter into which a PersistentFault is injected.
type TargetVoter struct {
	*fleet.Node
	Fleet *fleet.Fleet
	Peer  *fleet.Node // the leader, or a follower if the target is the leader
	Leads bool
}

// PersistentFaults lists all persistent faults.
var PersistentFaults = []PersistentFault{
	{Name: "low-disk", Begin: diskWith(fleet.MinFreeDiskBytes * 3 / 4)},
	{Name: "full-disk", Begin: diskWith(0)},
	{Name: "read-only-disk", Begin: readOnlyDisk},
	{Name: "slow-disk", Begin: crawlingDisk},
	{Name: "hung-disk", Begin: hungDisk},
	{Name: "clock-ahead", Begin: clockOff(time.Hour)},
	{Name: "clock-behind", Begin: clockOff(-time.Hour)},
	{Name: "wrong-key", Begin: wrongKey},
	{Name: "no-key", Begin: noKey},
	{Name: "no-descriptors", Begin: noDescriptors, MayLead: true},
	{Name: "frozen", Begin: frozen},
	{Name: "cannot-be-called", Begin: cannotBeCalled},
	{Name: "one-way", Begin: cannotSend},
	{Name: "one-link-cut", Begin: oneLinkCut, MayLead: true},
}

func diskWith(left int64) func(context.Context, TargetVoter) (func() error, error) {
	return func(_ context.Context, p TargetVoter) (func() error, error) { return p.UnfillDisk, p.FillDisk(left) }
}

func readOnlyDisk(_ context.Context, p TargetVoter) (func() error, error) {
	return func() error { return errors.Join(p.CutPower(), p.Start()) }, p.FailDiskWrites()
}

func hungDisk(_ context.Context, p TargetVoter) (func() error, error) {
	return p.ThawDisk, p.FreezeDisk()
}

// crawlingDisk keeps the disk frozen, but lets the blocked writes through every two seconds.
func crawlingDisk(_ context.Context, p TargetVoter) (func() error, error) {
	return keepUp(2*time.Second, func() error { return errors.Join(p.ThawDisk(), p.FreezeDisk()) }, p.ThawDisk), nil
}

// noDescriptors sets the target's file descriptor limit to 0. It repeats this every second, in case the process restarts.
func noDescriptors(_ context.Context, p TargetVoter) (func() error, error) {
	starve := func() error { return p.SetFileDescriptorsExhausted(true) }
	return keepUp(time.Second, starve, func() error { return p.SetFileDescriptorsExhausted(false) }), nil
}

// keepUp calls the "strike" function periodically. The returned function stops these calls, and then calls the "undo" function.
func keepUp(every time.Duration, strike, undo func() error) (heal func() error) {
	end := make(chan struct{})
	ended := make(chan error)
	go func() {
		for err := strike(); ; err = errors.Join(err, strike()) {
			select {
			case <-time.After(every):
			case <-end:
				ended <- errors.Join(err, undo())
				return
			}
		}
	}()
	return func() error {
		close(end)
		return <-ended
	}
}

func clockOff(by time.Duration) func(context.Context, TargetVoter) (func() error, error) {
	return func(_ context.Context, p TargetVoter) (func() error, error) {
		return func() error { return p.SetClockOffset(0) }, p.SetClockOffset(by)
	}
}

func wrongKey(ctx context.Context, p TargetVoter) (func() error, error) {
	key, err := testkit.Key().PEM()
	if err != nil {
		return nil, err
	}
	return misconfigure(ctx, p, "checkpoint-key.pem", func([]byte) []byte { return key })
}

func noKey(ctx context.Context, p TargetVoter) (func() error, error) {
	settings := regexp.MustCompile(`(?m)^(checkpoint-key|log-host):.*\n`)
	return misconfigure(ctx, p, "node.yaml", func(old []byte) []byte { return settings.ReplaceAll(old, nil) })
}

// misconfigure restarts a node with a wrong configuration file. If the node was the leader, misconfigure then tries to transfer
// leadership back to it.
func misconfigure(ctx context.Context, p TargetVoter, file string, edit func([]byte) []byte) (func() error, error) {
	undo, err := p.RestartWithEditedFile(file, edit)
	if err == nil {
		err = testkit.PollUntilOK(ctx, recoveryTimeout, testkit.ConditionAsErrorFunc(p.Name+" is ready", func() bool { return p.IsReady(ctx) }))
	}
	if err == nil && p.Leads {
		ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
		defer cancel()
		_ = p.Peer.TransferLeadership(ctx, p.Node) // the cluster may refuse
	}
	return undo, err
}

func frozen(ctx context.Context, p TargetVoter) (func() error, error) {
	heal := func() error {
		p.Unfreeze()
		return nil
	}
	return heal, testkit.PollUntilOK(ctx, recoveryTimeout, testkit.ConditionAsErrorFunc(p.Name+" is frozen", p.Freeze))
}

func cannotBeCalled(_ context.Context, p TargetVoter) (func() error, error) { return p.BlockPeerPort() }

func cannotSend(_ context.Context, p TargetVoter) (func() error, error) {
	return p.cutFrom(slices.DeleteFunc(slices.Clone(p.Fleet.Nodes()), func(n *fleet.Node) bool { return n == p.Node })...)
}

func oneLinkCut(_ context.Context, p TargetVoter) (func() error, error) { return p.cutFrom(p.Peer) }

// cutFrom drops all packets from the target to the given nodes.
func (p TargetVoter) cutFrom(others ...*fleet.Node) (mend func() error, _ error) {
	each := func(do func(from, to *fleet.Node) error) (err error) {
		for _, other := range others {
			err = errors.Join(err, do(p.Node, other))
		}
		return err
	}
	return func() error { return each(p.Fleet.RestoreLink) }, each(p.Fleet.CutLink)
}
