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

// HealthFault is a fault of one voter that lasts until it is healed. The fleet must have wires, disks and clocks.
type HealthFault struct {
	Name    string
	MayLead bool // a leader can still do its work with it
	Begin   func(context.Context, Patient) (heal func() error, _ error)
}

// Patient is the voter that gets the fault.
type Patient struct {
	*fleet.Node
	Fleet *fleet.Fleet
	Peer  *fleet.Node // the leader; for the leader itself, a follower
	Leads bool
}

// HealthFaults are all lasting faults.
var HealthFaults = []HealthFault{
	{Name: "low-disk", Begin: diskWith(fleet.MinFree * 3 / 4)},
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

func diskWith(left int64) func(context.Context, Patient) (func() error, error) {
	return func(_ context.Context, p Patient) (func() error, error) { return p.FreeDisk, p.FillDisk(left) }
}

func readOnlyDisk(_ context.Context, p Patient) (func() error, error) {
	return func() error { return errors.Join(p.PowerCut(), p.Start()) }, p.AbortDisk()
}

func hungDisk(_ context.Context, p Patient) (func() error, error) { return p.ThawDisk, p.FreezeDisk() }

// crawlingDisk lets the waiting writes through every two seconds.
func crawlingDisk(_ context.Context, p Patient) (func() error, error) {
	return keepUp(2*time.Second, func() error { return errors.Join(p.ThawDisk(), p.FreezeDisk()) }, p.ThawDisk), nil
}

// noDescriptors also strikes the next process, if the node ends.
func noDescriptors(_ context.Context, p Patient) (func() error, error) {
	starve := func() error { return p.StarveOfDescriptors(true) }
	return keepUp(time.Second, starve, func() error { return p.StarveOfDescriptors(false) }), nil
}

// keepUp calls strike again and again, until heal is called.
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

func clockOff(by time.Duration) func(context.Context, Patient) (func() error, error) {
	return func(_ context.Context, p Patient) (func() error, error) {
		return func() error { return p.SetClock(0) }, p.SetClock(by)
	}
}

func wrongKey(ctx context.Context, p Patient) (func() error, error) {
	key, err := testkit.Key().PEM()
	if err != nil {
		return nil, err
	}
	return misconfigure(ctx, p, "checkpoint-key.pem", func([]byte) []byte { return key })
}

func noKey(ctx context.Context, p Patient) (func() error, error) {
	settings := regexp.MustCompile(`(?m)^(checkpoint-key|log-host):.*\n`)
	return misconfigure(ctx, p, "node.yaml", func(old []byte) []byte { return settings.ReplaceAll(old, nil) })
}

// misconfigure restarts a node with a wrong file. If the node has led, the operator then tells it to lead again.
func misconfigure(ctx context.Context, p Patient, file string, edit func([]byte) []byte) (func() error, error) {
	undo, err := p.RestartWith(file, edit)
	if err == nil {
		err = testkit.Poll(ctx, patience, testkit.Condition(p.Name+" is ready", func() bool { return p.Ready(ctx) }))
	}
	if err == nil && p.Leads {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		_ = p.Peer.Transfer(ctx, p.Node) // the cluster may refuse
	}
	return undo, err
}

func frozen(ctx context.Context, p Patient) (func() error, error) {
	heal := func() error {
		p.Continue()
		return nil
	}
	return heal, testkit.Poll(ctx, patience, testkit.Condition(p.Name+" is frozen", p.Freeze))
}

func cannotBeCalled(_ context.Context, p Patient) (func() error, error) { return p.BlockPort() }

func cannotSend(_ context.Context, p Patient) (func() error, error) {
	return p.cutFrom(slices.DeleteFunc(slices.Clone(p.Fleet.Nodes()), func(n *fleet.Node) bool { return n == p.Node })...)
}

func oneLinkCut(_ context.Context, p Patient) (func() error, error) { return p.cutFrom(p.Peer) }

// cutFrom loses all that the patient sends to others.
func (p Patient) cutFrom(others ...*fleet.Node) (mend func() error, _ error) {
	each := func(do func(from, to *fleet.Node) error) (err error) {
		for _, other := range others {
			err = errors.Join(err, do(p.Node, other))
		}
		return err
	}
	return func() error { return each(p.Fleet.Mend) }, each(p.Fleet.Cut)
}
