//go:build e2e && linux

package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/testkit/jsonlog"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	"github.com/dcann/dcann/scripts/e2e/chaos/load"
	"github.com/dcann/dcann/scripts/e2e/chaos/nemesis"
)

// How long the registry may take to become healthy, at the start of a run and after all faults are repaired.
const (
	startTimeout = time.Minute
	endTimeout   = time.Minute
)

// options describe a run.
type options struct {
	netns bool     // each node has its own network namespace and file system
	env   []string // environment variables for the nodes
	rate  float64  // total client calls per second

	duration  time.Duration
	kinds     []nemesis.Kind // the kinds of fault to inject; nil means all
	minFaults int            // minimum number of faults of each kind

	scenes []scene // if set, run these scenarios instead of random faults
	hold   time.Duration
}

// trial is the state of one chaos run.
type trial struct {
	options
	site    *sitetest.Site
	out     io.Writer    // the test's output
	log     *slog.Logger // the run's event log, chaos.log
	fleet   *fleet.Fleet
	checker *checker
	load    *load.Workload
	nemesis *nemesis.Nemesis

	began       time.Time
	lasted      time.Duration // how long faults were injected
	watched     watched
	checkpoints checkpoints
}

// play performs one run, and prints its summary. It fails the test only if the harness fails. The returned trial's checker holds
// the violations.
func play(test *testing.T, o options) *trial {
	s := sitetest.NewWithDefaultSettings(test, sitetest.BinaryPath(test, "chaos"))
	log, err := os.Create(s.LogFile("chaos"))
	s.Must(err)
	test.Cleanup(func() { log.Close() })
	test.Logf("seed %d, in %s", *seed, s.Dir)

	t := &trial{options: o, site: s, out: test.Output(), log: slog.New(slog.NewTextHandler(log, nil))}
	t.fleet = fleet.New(s, fleet.Config{Namespaces: o.netns, Disks: o.netns, Env: o.env, Log: t.log,
		Init: []string{"--set", "log-format=json"}})

	ctx := test.Context()
	s.Must(t.bootstrap(ctx))
	err = t.runLoadAndFaults(ctx)
	if err == nil {
		err = t.inspect(ctx)
	}
	s.Must(errors.Join(err, t.report(), t.checker.keep(s.Dir)))
	return t
}

// bootstrap starts all nodes, and adds the replica to the cluster with the operator's join command.
func (t *trial) bootstrap(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for _, n := range t.fleet.Nodes() {
		if err := n.Start(); err != nil {
			return err
		}
	}

	for {
		if leader, _ := t.fleet.LeaderAndTerm(ctx); leader != nil {
			break
		}
		if !timeutil.Sleep(ctx, 50*time.Millisecond) {
			return errors.New("the registry does not start: nobody leads")
		}
	}

	r := t.fleet.Replica()
	if _, err := t.fleet.RunClusterCommand(ctx, t.fleet.Nodes()[0], "join", "--replica", r.Name+"="+r.Address); err != nil {
		return err
	}
	return t.fleet.WaitHealthy(ctx)
}

// runLoadAndFaults runs the clients and injects faults for the duration. Then it repairs all faults, and keeps the clients
// running until the registry is healthy.
func (t *trial) runLoadAndFaults(ctx context.Context) error {
	stop, enough := context.WithCancel(ctx)
	defer enough()
	t.checker = newChecker(t.log, func() {
		if !*goOn {
			enough()
		}
	})
	var nodes []load.TargetNode
	for _, n := range t.fleet.Nodes() {
		nodes = append(nodes, load.TargetNode{Name: n.Name, URL: n.URL()})
	}
	t.began = time.Now()
	t.load = load.New(load.Config{Country: fleet.Country, Nodes: nodes, Desks: *desks, Rate: t.rate, Seed: *seed, Start: t.began,
		Done: t.checker.take, Violation: t.checker.add})
	t.nemesis = nemesis.New(nemesis.Config{Fleet: t.fleet, Seed: *seed, Kinds: t.kinds, Log: t.log, Violation: t.checker.add,
		Acknowledged: func() int { return t.load.Stats().Acknowledged }})

	working, rest := context.WithCancel(context.WithoutCancel(ctx))
	defer rest()
	var all sync.WaitGroup
	var loadErr error
	all.Go(func() { loadErr = t.load.Run(working) })
	all.Go(func() { t.watch(working) })
	for _, n := range t.fleet.Nodes() {
		all.Go(func() { t.checkpoints.collect(working, n.URL()) })
	}
	err := t.injectFaults(stop)
	t.lasted = time.Since(t.began)
	if err == nil {
		err = t.fleet.RepairAllFaults(context.WithoutCancel(ctx))
	}
	found, _, _ := t.checker.found()
	waited := !*goOn && slices.ContainsFunc(found, func(v history.Violation) bool { return v.Kind == history.NoRecovery })
	if err == nil && ctx.Err() == nil && !waited { // do not wait again for a registry that has already failed to recover
		well, cancel := context.WithTimeout(ctx, endTimeout)
		t.recordNoRecovery(ctx, fmt.Sprintf("%v after everything was repaired", endTimeout), t.fleet.WaitHealthy(well))
		cancel()
	}
	rest()
	all.Wait()
	t.checker.drain()
	return errors.Join(err, loadErr, ctx.Err())
}

// injectFaults runs the scenarios of -sick, or else injects random faults for the duration.
func (t *trial) injectFaults(ctx context.Context) error {
	if t.scenes != nil {
		return t.playScenes(ctx)
	}
	ctx, done := context.WithTimeout(ctx, t.duration+overtime)
	var counting sync.WaitGroup
	defer counting.Wait()
	defer done()
	counting.Go(func() { t.awaitEnoughFaults(ctx); done() })
	return t.nemesis.Run(ctx)
}

// overtime is how long a run may exceed its duration in order to inject every kind of fault.
const overtime = 3 * time.Minute

// awaitEnoughFaults returns when the duration is over and every kind of fault has been injected at least minFaults times.
func (t *trial) awaitEnoughFaults(ctx context.Context) {
	for wait := t.duration; ; wait = 100 * time.Millisecond {
		if !timeutil.Sleep(ctx, wait) {
			return
		}
		t.nemesis.SetMaxFaultsPerKind(t.minFaults)
		done := t.nemesis.InjectedFaultCounts()
		if !slices.ContainsFunc(t.wanted(), func(k nemesis.Kind) bool { return done[k] < t.minFaults }) {
			return
		}
	}
}

// inspect compares the nodes with each other, and with the writes that they acknowledged. Call it after the clients and faults
// have stopped.
func (t *trial) inspect(ctx context.Context) error {
	out, err := t.fleet.RunClusterCommand(ctx, t.fleet.Nodes()[0], "check", "--full")
	t.log.Info("check", "output", out)
	if err != nil {
		t.checker.add(history.Violation{Kind: history.StatesDiffer, Detail: err.Error()})
	} else if !strings.Contains(out, fmt.Sprintf("of %d nodes", len(t.fleet.Nodes()))) {
		t.checker.add(history.Violation{Kind: history.StatesDiffer, Detail: "not all nodes were compared: " + out})
	}

	if err := t.load.CheckAcknowledgedWrites(ctx, t.checker.subjects); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		t.checker.add(history.Violation{Kind: history.NoRecovery, Detail: err.Error()})
	}
	if err := t.inspectLog(ctx); err != nil && ctx.Err() == nil {
		t.checker.add(history.Violation{Kind: history.WrongLog, Detail: err.Error()})
	}

	t.checker.judgeAgain()
	for _, n := range t.fleet.Nodes() {
		if line := crash(n.LogFile()); line != "" {
			t.checker.add(history.Violation{Kind: history.Crashed, Detail: n.Name + ": " + line})
		}
	}
	return t.inspectLogFormat()
}

// inspectLogFormat checks that all nodes' server logs, including their reasons for exiting, are in the one JSON format that a log
// pipeline expects.
func (t *trial) inspectLogFormat() error {
	var logs strings.Builder
	for _, n := range t.fleet.Nodes() {
		text, err := os.ReadFile(n.LogFile())
		if err != nil {
			return err
		}
		logs.Write(text[:bytes.LastIndexByte(text, '\n')+1]) // the node still runs, so its last line may be incomplete
	}

	if err := jsonlog.ValidateLines(logs.String()); err != nil {
		t.checker.add(history.Violation{Kind: history.UnreadableLog, Detail: err.Error()})
	}
	return nil
}
