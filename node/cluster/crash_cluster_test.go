package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// For a long run, use "go test ./node/cluster -run 'CrashCluster$' -crashes 20000 -seed 1000".
var (
	wantedCrashes = flag.Uint64("crashes", 40, "how many power failures TestCrashCluster lets happen")
	wantedSeed    = flag.Uint64("seed", 1, "which faults TestCrashCluster chooses")
)

// simulation is a fleet of three voters and a replica under random faults. The replica is the last server. The clients record
// every response, and the recorded histories are checked after each round.
type simulation struct {
	*fleet
	seed uint64
	rng  *rand.Rand // used only by the goroutine that causes the faults
	bug  bug        // the seeded bug, if any

	passportPool passportPool
	ledger       history.LogPositionChecker
	verified     []*subject // passports whose histories have been checked
	begun        time.Time
	background   sync.WaitGroup // operators' commands and extra clients
	joining      atomic.Bool    // an operator is adding a removed member back
	injecting    atomic.Bool
	crashHints   chan string  // receives servers that are in a critical step, which is a good time to crash them
	powered      chan *server // servers whose power is back
	counts       *counts

	mu       sync.Mutex
	detected []history.Violation
}

// The type counts holds the statistics of one or more simulations.
type counts struct {
	crashes, installs, cuts, wipes, removals, transfers, gaveUp, rounds atomic.Uint64
	acked, unknown, refused, reads, subjects, undecided                 atomic.Uint64
}

func (c *counts) String() string {
	return fmt.Sprintf("%d power failures, %d links cut or slowed, %d disks replaced, %d members removed and joined, %d transfers of leadership, "+
		"%d states installed, %d nodes gave up, %d rounds; %d writes acknowledged, %d unknown, %d refused, %d reads, %d passports judged, %d not decided",
		c.crashes.Load(), c.cuts.Load(), c.wipes.Load(), c.removals.Load(), c.transfers.Load(), c.installs.Load(), c.gaveUp.Load(), c.rounds.Load(),
		c.acked.Load(), c.unknown.Load(), c.refused.Load(), c.reads.Load(), c.subjects.Load(), c.undecided.Load())
}

// A bug is a deliberate defect: a safety check that is disabled on all nodes of a simulation.
type bug struct {
	change   func(*Config) // if not nil, changes the configuration to disable the check
	unsynced bool          // if set, a power failure loses the last appends to the Raft log
}

// runSimulation runs one simulation in virtual time. It returns the violations and the fleet's log.
func runSimulation(t *testing.T, seed uint64, b bug, total *counts) (detected []history.Violation, log string) {
	bubble(t, func(t *testing.T) {
		sim := &simulation{
			seed: seed, rng: rand.New(rand.NewPCG(seed, 0)), bug: b, begun: time.Now(), counts: total,
			crashHints: make(chan string, 16), powered: make(chan *server, 1024),
		}

		network := newNet()
		network.timeout = 250 * time.Millisecond
		network.latency = 300 * time.Microsecond
		network.onRPC = sim.onRPC
		sim.fleet = newFleet(t, 3, network, sim.configure)
		sim.add("r1", true) // the replica
		sim.reopens = sim.onNodeExit
		sim.run(4)
		detected = sim.violations()
		log = sim.log.String() + sim.describe()
	})
	return detected, log
}

// configure makes elections quick, so that many fit between the faults.
func (sim *simulation) configure(_ string, c *Config) {
	c.ElectionTimeout = 100 * time.Millisecond
	c.ProposeTimeout = 1500 * time.Millisecond
	c.LeaderWait = 200 * time.Millisecond
	c.FlushInterval = time.Second
	c.LogBytes = 128 << 10
	c.RemoveDeadAfter = -1
	c.FoundingWait = 0
	if sim.bug.change != nil {
		sim.bug.change(c)
	}
}

// onNodeExit is called when a node exits by itself. It records a violation if the cause is unexpected, and reports whether to
// reopen the node.
func (sim *simulation) onNodeExit(s *server, why error) bool {
	switch {
	case errors.Is(why, fsm.ErrStateReplaced):
		sim.counts.installs.Add(1)
		sim.hintCrash(s.name)
	case strings.Contains(why.Error(), "leadership transfer"):
		sim.counts.gaveUp.Add(1)
	default:
		sim.violated(history.Crashed, "%s has ended: %v", s.name, why)
		return false
	}
	return true
}

func (sim *simulation) now() time.Duration { return time.Since(sim.begun) }

func (sim *simulation) violated(kind history.ViolationKind, format string, args ...any) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	sim.detected = append(sim.detected, history.Violation{Kind: kind, Detail: fmt.Sprintf(format, args...)})
}

func (sim *simulation) violations() []history.Violation {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	return slices.Clone(sim.detected)
}

// The method run injects faults in rounds. After each round the faults stop, and the cluster must recover completely. The
// simulation ends at the first violation.
func (sim *simulation) run(rounds int) {
	sim.bootstrap()
	for round := range rounds {
		if len(sim.violations()) > 0 {
			return
		}
		sim.counts.rounds.Add(1)
		stop := make(chan struct{})
		working := sim.clients(round, stop)
		sim.injectFaults(time.Duration(500+sim.rng.IntN(1000)) * time.Millisecond)
		sim.heal()
		close(stop)
		working.Wait()
		sim.waitForEqualStates(sim.servers[round%len(sim.servers)])
		sim.checkHistories()
	}

	sim.inspect(sim.verified)
	for _, srv := range sim.servers {
		if l := srv.node(); l != nil {
			if err := l.st.VerifyContent(context.Background()); err != nil {
				sim.violated(history.StatesDiffer, "%s: %v", srv.name, err)
			}
		}
	}
}

// The method within retries the callback until the callback returns nil, and reports whether it succeeded. If the retries take
// longer than d, the method records a NoRecovery violation.
func (sim *simulation) within(d time.Duration, what string, do func() error) bool {
	deadline := time.Now().Add(d)
	for {
		err := do()
		if err == nil {
			return true
		}
		if len(sim.violations()) > 0 {
			return false
		}
		if time.Now().After(deadline) {
			sim.violated(history.NoRecovery, "%s: for %v: %v", what, d, err)
			return false
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// recoveryTimeout is how long a cluster may take to recover after the faults have stopped.
const recoveryTimeout = 45 * time.Second

// bootstrap starts a new cluster, sometimes with power failures during the startup.
func (sim *simulation) bootstrap() {
	for _, srv := range sim.servers {
		srv.start()
	}
	for range sim.rng.IntN(3) {
		time.Sleep(time.Duration(sim.rng.IntN(300)) * time.Millisecond)
		srv := sim.servers[sim.rng.IntN(len(sim.servers))]
		sim.crash(srv)
		srv.start()
	}

	sim.within(recoveryTimeout, "a policy", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		l := sim.anyLeader()
		if l == nil {
			return peerrpc.ErrNoLeader
		}
		return l.prepare(ctx)
	})
	sim.within(recoveryTimeout, "all nodes are members", sim.joinAll)
}

// anyLeader returns a node that considers itself the leader, or nil.
func (sim *simulation) anyLeader() *node {
	for _, srv := range sim.servers {
		if l := srv.node(); l != nil && l.leadership.Leading() != nil {
			return l
		}
	}
	return nil
}

// joinAll makes all servers members.
func (sim *simulation) joinAll() error {
	l := sim.anyLeader()
	if l == nil {
		return peerrpc.ErrNoLeader
	}

	for _, srv := range sim.servers {
		if startup.IsMember(l.members(), srv.name) {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err := l.changer.SendToLeaderOnce(ctx, membership.ChangeRequest{
			Change:  membership.ChangeJoin,
			Name:    srv.name,
			Address: addressOf(srv.name),
			Replica: srv.replica,
		})

		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// heal starts all servers and waits until all nodes are members. Sometimes it also waits until all founders vote.
func (sim *simulation) heal() {
	for _, srv := range sim.servers {
		srv.start()
	}
	sim.background.Wait()
	sim.within(recoveryTimeout, "all nodes are members", sim.joinAll)
	if sim.rng.IntN(3) == 0 {
		sim.within(recoveryTimeout, "all founders vote", func() error {
			if !sim.hasThreeVoters() {
				return errors.New("a founder is down or has no vote")
			}
			return nil
		})
	}
}

// waitForEqualStates waits until all nodes have the same state at an index that covers all acknowledged writes.
func (sim *simulation) waitForEqualStates(asked *server) {
	sim.within(recoveryTimeout, "all states are equal", func() error {
		l := asked.node()
		if l == nil {
			return errors.New("a node is not up")
		}

		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		report, err := l.CompareStates(ctx, false)
		if err != nil {
			return err
		}

		for _, n := range report.Nodes {
			if strings.Contains(n.Problem, "differs") {
				sim.violated(history.StatesDiffer, "at index %d: %+v", report.Index, report.Nodes)
			}
		}

		if !report.Equal || len(report.Nodes) != len(sim.servers) {
			_ = sim.joinAll() // a removal with an unknown outcome may have taken effect late
			return fmt.Errorf("%+v", report)
		}
		return nil
	})
}

// checkHistories checks the responses that clients got in this round against the model, and against every node's state.
func (sim *simulation) checkHistories() {
	if len(sim.violations()) > 0 {
		return
	}
	all := sim.passportPool.close()
	sim.inspect(all)

	for _, s := range all {
		if len(s.trace.Events) == 0 {
			continue
		}
		sim.counts.subjects.Add(1)
		verdict := history.CheckConsistency(&s.trace, 10*time.Second)
		if verdict.Undecided {
			sim.counts.undecided.Add(1)
		}
		for _, v := range append(verdict.Violations, sim.ledger.RecordAndCheckPositions(&s.trace)...) {
			sim.violated(v.Kind, "%s: %s%s", v.ID, v.Detail, formatEvents(&s.trace))
		}
	}
	sim.verified = append(sim.verified, all...)
}

// formatEvents lists the events of a passport in the order of their calls.
func formatEvents(s *history.PassportHistory) string {
	var b strings.Builder
	events := slices.Clone(s.Events)
	slices.SortFunc(events, func(a, b history.RequestEvent) int { return int(a.Call - b.Call) })
	for _, e := range events {
		fmt.Fprintf(&b, "\n\t%s", e)
	}
	return b.String()
}

// inspect checks that every node has every acknowledged operation. It also adds each node's current record to the history, as a
// linearizable read.
func (sim *simulation) inspect(all []*subject) {
	for _, srv := range sim.servers {
		l := srv.node()
		if l == nil {
			sim.violated(history.NoRecovery, "%s is not up", srv.name)
			return
		}

		call := sim.now()
		if !sim.within(recoveryTimeout, "a read index", func() error { return l.AwaitAcknowledgedWrites(context.Background()) }) {
			return
		}

		for _, s := range all {
			if s.trace.ID == "" {
				continue
			}
			e := history.RequestEvent{Client: clientCount, Node: srv.name, Action: history.Read, Level: wire.Linearizable, Call: call}
			standing := map[registry.OpID]bool{}
			entries, _, err := l.st.RecordHistory(s.trace.ID, nil, 2*subjectEvents)
			for _, entry := range entries {
				standing[entry.Operation.Name] = !entry.Undone
			}

			for op, ack := range s.trace.AckedOperations() {
				if !standing[op] {
					sim.violated(history.AckedWriteLost, "%s: operation %s of %s, acknowledged by %s, is not there (%v)%s", srv.name, op, s.trace.ID, ack.Node, err, formatEvents(&s.trace))
				}
			}

			v, err := l.st.Record(s.trace.ID)
			e.Return = sim.now()
			if err == nil {
				e.Outcome = history.OK
				e.Head = v.Head
				e.Seq = v.Seq
				e.Position = v.Position
			} else {
				e.Outcome = history.Refused
				e.Refusal = registry.KindOf(err)
			}
			s.trace.Events = append(s.trace.Events, e)
		}
	}
}

// The cluster must stay linearizable under repeated power failures, link faults, disk losses and member removals, while clients
// use it.
func TestCrashCluster(t *testing.T) {
	t.Parallel()
	crashCluster(t, *wantedSeed, *wantedCrashes)
}

// crashCluster runs simulations with consecutive seeds, starting at seed, until the given number of power failures has occurred.
// A seed fixes the random choices, but goroutine scheduling and Raft's timeouts differ from run to run.
func crashCluster(t *testing.T, seed, crashes uint64) {
	var total counts
	exercised := func() bool { return total.acked.Load() > 0 && total.installs.Load() > 0 }
	for ; total.crashes.Load() < crashes || !exercised(); seed++ {
		if total.crashes.Load() > crashes+1000 {
			t.Fatalf("want at least one acknowledged write and one installed snapshot, got: %s", &total)
		}
		detected, log := runSimulation(t, seed, bug{}, &total)
		for _, v := range detected[:min(len(detected), 5)] {
			t.Errorf("%s: %s", v.Kind, v.Detail)
		}
		if len(detected) > 0 {
			t.Fatalf("%d violations with -seed %d. The history:\n%s", len(detected), seed, log)
		}
	}
	t.Log(&total)
}
