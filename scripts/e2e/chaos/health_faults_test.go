//go:build e2e && linux

package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	"github.com/dcann/dcann/scripts/e2e/chaos/nemesis"
)

// This file implements the -sick flag, which injects long-lasting faults one at a time. The registry must keep working despite an
// unhealthy node, so a fault is repaired only after a write has been acknowledged and proved. Pauses in service are printed but
// not checked, because their length depends on the machine.

// unhealthyTimeout is generous, because its only purpose is to stop a test that hangs.
const unhealthyTimeout = 2 * time.Minute

// scene is one scenario of -sick: a health fault of the leader or of a follower, or busyScene.
type scene struct {
	name string
	nemesis.PersistentFault
	leader bool
}

// parseScenes parses the value of -sick.
func parseScenes(list string) (chosen []scene, _ error) {
	var all []scene
	for _, s := range nemesis.PersistentFaults {
		all = append(all, scene{s.Name + "/leader", s, true}, scene{s.Name + "/follower", s, false})
	}
	all = append(all, scene{name: busyScene, leader: true})
	for name := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		named := slices.DeleteFunc(slices.Clone(all), func(s scene) bool { return name != "all" && name != s.name && name != s.Name })
		if len(named) == 0 {
			return nil, fmt.Errorf("-sick %q: expected all, %s, or some of %s", name, busyScene, healthFaultNames())
		}
		chosen = append(chosen, named...)
	}
	return chosen, nil
}

func healthFaultNames() string {
	var names []string
	for _, s := range nemesis.PersistentFaults {
		names = append(names, s.Name)
	}
	return strings.Join(names, ", ")
}

// playScenes runs the scenarios in order, and stops early if ctx is done. It returns an error only if the harness fails.
func (t *trial) playScenes(ctx context.Context) error {
	const row = "%-26s %16v %16v\n"
	fmt.Fprintf(t.out, row, "longest pause with", "of writes", "of proofs")
	for _, s := range t.scenes {
		p, err := t.play(ctx, s)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		fmt.Fprintf(t.out, row, s.name, p.writes.longest.Round(100*time.Millisecond), p.proofs.longest.Round(100*time.Millisecond))

		well, cancel := context.WithTimeout(ctx, unhealthyTimeout)
		t.recordNoRecovery(ctx, "after "+s.name, t.fleet.WaitHealthy(well))
		cancel()
	}
	return nil
}

// recordNoRecovery records err as a NoRecovery violation, unless err is nil or the run is over.
func (t *trial) recordNoRecovery(ctx context.Context, when string, err error) {
	if err != nil && ctx.Err() == nil {
		t.checker.add(history.Violation{Kind: history.NoRecovery, Detail: when + ": " + err.Error()})
	}
}

func (t *trial) play(ctx context.Context, s scene) (*pauses, error) {
	patient, err := t.patient(ctx, s.leader)
	if err != nil {
		return nil, err
	}
	p, err := t.pausesAt(ctx, patient.Node)
	if err != nil {
		return nil, err
	}

	measuring, stop := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { p.run(measuring) })
	defer work.Wait()
	defer stop()

	t.log.Info("scene", "name", s.name, "node", patient.Name)
	if s.name == busyScene {
		return p, t.playBusy(ctx)
	}
	heal, err := s.Begin(ctx, patient)
	if err != nil {
		return nil, err
	}
	t.recordNoRecovery(ctx, s.name+" at "+patient.Name, t.awaitService(ctx, s, patient.Node, p))
	stop()
	t.log.Info("healed", "node", patient.Name)
	return p, heal()
}

// awaitService lets the fault last for t.hold, and then waits for the registry to accept and prove a new write. Unless s.MayLead
// is set, it first waits for a leader other than the unhealthy node. It returns an error if either wait times out.
func (t *trial) awaitService(ctx context.Context, s scene, unhealthy *fleet.Node, p *pauses) error {
	timeutil.Sleep(ctx, t.hold)
	err := testkit.PollUntilOK(ctx, unhealthyTimeout, testkit.ConditionAsErrorFunc("a fit node leads", func() bool {
		leader, _ := t.fleet.LeaderAndTerm(ctx)
		return s.MayLead || leader != nil && leader != unhealthy
	}))
	if err != nil {
		return err
	}
	since := time.Now()
	return testkit.PollUntilOK(ctx, unhealthyTimeout, func() error { return p.servedSince(since) })
}

func (t *trial) patient(ctx context.Context, leads bool) (nemesis.TargetVoter, error) {
	p := nemesis.TargetVoter{Fleet: t.fleet, Leads: leads}
	err := testkit.PollUntilOK(ctx, unhealthyTimeout, testkit.ConditionAsErrorFunc("a leader", func() bool {
		p.Node, _ = t.fleet.LeaderAndTerm(ctx)
		return p.Node != nil
	}))
	voters := t.fleet.VoterNodes()
	p.Peer = voters[(slices.Index(voters, p.Node)+1)%len(voters)]
	if !leads {
		p.Node, p.Peer = p.Peer, p.Node
	}
	return p, err
}

// pausesAt returns a client that measures how long the registry's service is interrupted. The client prefers the given node, and
// falls back to the other voters.
func (t *trial) pausesAt(ctx context.Context, first *fleet.Node) (p *pauses, err error) {
	urls := first.URL()
	for _, n := range t.fleet.VoterNodes() {
		if n != first {
			urls += "," + n.URL()
		}
	}

	p = new(pauses)
	if p.client, err = client.New(urls, client.Options{Transport: direct.Transport}); err != nil {
		return nil, err
	}
	return p, testkit.PollUntilOK(ctx, unhealthyTimeout, func() (err error) {
		p.trust, err = trustOf(ctx, p.client)
		return err
	})
}
