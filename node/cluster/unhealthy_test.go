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

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

var scenarioSeed = flag.Uint64("sick.seed", 1, "the seed of the scenarios with unhealthy nodes")

// How long writes and proofs may pause after the last fault or restart.
const (
	writesAfterError = 10 * time.Second
	writesAfterStall = 30 * time.Second
	proofsAfter      = 60 * time.Second
)

// While a majority of the voters is healthy, writes and proofs continue, however long the others stay unhealthy. For each fault,
// this test runs the basic scenario (a faulty leader) and one variant. An e2e test runs all variants.
func TestClusterToleratesUnhealthyMinority(t *testing.T) {
	t.Parallel()
	var scenarios []faultScenario
	turn := 0
	// Each chunk holds the scenarios of one fault. The last chunk instead holds the scenarios with two faults.
	for ofFault := range slices.Chunk(faultScenarios(*scenarioSeed, 1+variantsPerFault, 3*time.Second), 1+variantsPerFault) {
		scenarios = append(scenarios, ofFault[0], ofFault[1+turn%variantsPerFault])
		turn++
	}
	runFaultScenarios(t, scenarios)
}

// A leader whose entries are lost in the network must step down, although its heartbeats, pings and reports still get through.
func TestLeaderStepsDownWhenNetworkDropsItsEntries(t *testing.T) {
	t.Parallel()
	faults := []*persistentFault{largeLost}
	runFaultScenarios(t, []faultScenario{
		{voters: 3, faults: faults, role: "leader"}, {voters: 5, faults: faults, role: "leader"}, {voters: 3, faults: faults, role: "all"},
	})
}

// Large calls to the leader are dropped, as with a broken path MTU. Forwarded writes never reach the leader, so it creates no
// entries for them. The leader therefore cannot notice the fault through lost entries, but must step down anyway.
func TestLeaderStepsDownWhenNetworkDropsLargeRPCs(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const mtu = 1400
		var narrow atomic.Value // name of the node whose large calls are dropped
		network := newNet()
		network.onCall = func(from, to, _ string, request []byte) error {
			if len(request) > mtu && (from == narrow.Load() || to == narrow.Load()) {
				return errors.New("a packet is too large")
			}
			return nil
		}

		f := newFleet(t, 3, network, nil)
		for _, s := range f.servers {
			s.start()
		}
		first := f.waitSettled()
		narrow.Store(first.cfg.Name)

		began := time.Now()
		testkit.Eventually(t, "another node leads", func() bool {
			return slices.ContainsFunc(f.servers, func(s *server) bool {
				return s.node() != first && s.node().leadership.Leading() != nil
			})
		})
		if took := time.Since(began); took > writesAfterStall || !first.health.AssessHealth().Active.Affect(wire.AbilityNetwork) {
			t.Errorf("another node leads after %s, and the first has the faults %v; want at most %s, and a fault of the network",
				took, first.health.AssessHealth().Active, writesAfterStall)
		}
	})
}

// For each ability that the health check assesses, persistentFaults must contain a fault that breaks it.
func TestFaultScenariosCoverEveryHealthCheck(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		for _, o := range start(t, t.TempDir(), nil).health.LatestCheckResults() {
			if !slices.ContainsFunc(persistentFaults, func(f *persistentFault) bool { return f.ability == o.Ability }) {
				t.Errorf("no lasting fault takes away the ability %q", o.Ability)
			}
		}
	})
}

// faultScenario describes the faults and restarts that a fleet goes through. The seed determines the affected nodes, the timing,
// and whether a restart is a crash.
type faultScenario struct {
	seed      uint64
	voters    int
	faults    []*persistentFault // each fault is injected into a different node
	role      string             // who gets the first fault: "leader", "follower" or "all"
	meanwhile []string           // "restart" restarts an unhealthy node, and "election" restarts the leader
	stableFor time.Duration      // how long the Raft term must stay unchanged
}

func (h faultScenario) String() string {
	var names []string
	for _, f := range h.faults {
		names = append(names, f.name)
	}
	return fmt.Sprintf("%s,%s of %d,%s,seed %d", strings.Join(names, " and "), h.role, h.voters, strings.Join(h.meanwhile, " and "), h.seed)
}

// variantsPerFault is the number of variants of a fault's basic scenario: one in which all nodes have the fault, and one for each
// combination of cluster size, role and event.
const variantsPerFault = 1 + 2*2*2

// faultScenarios returns the basic scenario and the variants of each fault, followed by scenarios with two faults.
func faultScenarios(seed uint64, mixed int, stableFor time.Duration) (all []faultScenario) {
	rng := rand.New(rand.NewPCG(seed, 1))
	roles := []string{"leader", "follower"}
	events := []string{"restart", "election"}
	add := func(voters int, role string, meanwhile []string, faults ...*persistentFault) {
		all = append(all, faultScenario{
			seed: rng.Uint64N(1e6), voters: voters, faults: faults, role: role, meanwhile: meanwhile, stableFor: stableFor,
		})
	}

	for _, fault := range persistentFaults {
		add(3, "leader", nil, fault)
		for _, event := range events {
			for _, role := range roles {
				add(3, role, []string{event}, fault)
				add(5, role, []string{event}, fault)
			}
		}
		add(3, "all", nil, fault)
	}

	for range mixed {
		two := rng.Perm(len(persistentFaults))
		meanwhile := []string{events[rng.IntN(2)], events[rng.IntN(2)]}[:rng.IntN(3)]
		role := roles[rng.IntN(4)/3] // choose the leader in three of four cases
		add(5, role, meanwhile, persistentFaults[two[0]], persistentFaults[two[1]])
	}
	return all
}

// runFaultScenarios runs the scenarios, and logs the longest pauses for each fault.
func runFaultScenarios(t *testing.T, scenarios []faultScenario) {
	var mu sync.Mutex
	writes := map[*persistentFault]time.Duration{}
	proofs := map[*persistentFault]time.Duration{}
	mix := &persistentFault{name: "two at once"}
	t.Cleanup(func() {
		t.Logf("%d scenarios; the longest pauses:", len(scenarios))
		for _, f := range append(slices.Clone(persistentFaults), mix) {
			t.Logf("%-24s writes %4.1f s, proofs %4.1f s", f.name, writes[f].Seconds(), proofs[f].Seconds())
		}
	})

	for _, h := range scenarios {
		runInBubble(t, h.String(), func(t *testing.T) {
			run := &scenarioRun{
				faultyFleet:   startFaultyFleet(t, h.voters, h.seed, slices.Contains(h.faults, noWitnesses), nil),
				faultScenario: h,
			}
			if h.role == "all" {
				run.playShared()
				return
			}

			write, proof := run.play()
			f := h.faults[0]
			if len(h.faults) > 1 {
				f = mix
			}

			mu.Lock()
			defer mu.Unlock()
			writes[f] = max(writes[f], write)
			proofs[f] = max(proofs[f], proof)
		})
	}
}

// scenarioRun runs one scenario, and fails the test if writes or proofs pause for too long.
type scenarioRun struct {
	*faultyFleet
	faultScenario
	asked        []string // the nodes to which the client sends requests
	acknowledged []*passport
}

// The method play runs a scenario with an unhealthy minority, and returns how long writes and proofs were unavailable.
func (run *scenarioRun) play() (writes, proofs time.Duration) {
	leader := run.leader().cfg.Name
	names := append(run.others(leader), leader)
	if run.role == "leader" {
		slices.Reverse(names)
	}

	unhealthy := names[:len(run.faults)]
	limit := writesAfterError
	run.asked = names[len(unhealthy):]

	// Inject the faults.
	for i, fault := range run.faults {
		if fault == keyMissing && i > 0 { // keyMissing needs a restart, so inject it before the other fault
			run.injectFault(unhealthy[i], fault)
		}
	}

	for i, fault := range run.faults {
		if !run.hosts[unhealthy[i]].has(fault) {
			run.injectFault(unhealthy[i], fault)
		}
		if fault.silent {
			limit = writesAfterStall
		}
	}

	// Restart an unhealthy node or the leader, at random moments.
	for _, event := range run.meanwhile {
		run.tryCreate(unhealthy[0])
		time.Sleep(time.Duration(run.rng.Int64N(int64(3 * time.Second))))
		name := unhealthy[run.rng.IntN(len(unhealthy))]
		if n := run.server(run.asked[0]).node(); event == "election" && n != nil && n.leader() != "" {
			name = n.leader()
		}
		run.restart(name, run.rng.IntN(3) > 0)
	}

	// The cluster must work, report the unhealthy nodes, and settle on one leader.
	writes, proofs = run.mustWork(limit, true)
	term, worked := run.term(), time.Now()
	for _, name := range unhealthy {
		run.mustBeReportedUnhealthy(name)
	}
	run.mustKeepTerm(term, worked, run.stableFor)
	if run.term() != term {
		run.mustWork(writesAfterError, true)
	}
	run.mustRecover()
	return writes, proofs
}

// playShared injects the same fault into all nodes. Only the features that depend on the broken ability may stop working.
func (run *scenarioRun) playShared() {
	fault, term := run.faults[0], run.term()
	run.asked = run.others("")
	for _, name := range run.asked {
		run.injectFault(name, fault)
		if fault == keyMissing {
			run.waitSettled()
		}
	}

	if fault.ability == wire.AbilitySign || fault.ability == wire.AbilityPublish {
		run.mustWork(writesAfterError, false)
	} else {
		run.tryCreate(run.asked[0])
	}
	run.mustKeepTerm(term, time.Now(), 15*time.Second+run.stableFor)

	// The faults in this list may cause an election even if all nodes have the same fault. Some of them are detected only on the
	// leader, which then seems to be the only unhealthy node. For the rest, Raft or the test itself changes the leader.
	moves := []*persistentFault{guardDamaged, keyMissing, diskFull, diskReadOnly, diskHangs, oneLink, largeLost}
	if run.term() != term && !slices.Contains(moves, fault) {
		run.t.Errorf("a fault that all nodes share moved the term from %d to %d, want no election", term, run.term())
	}
	run.mustRecover()
	run.mustWork(writesAfterError, true)
}

// The method await fails the test unless ok() returns true by the time began.Add(limit).
func (run *scenarioRun) await(what string, began time.Time, limit time.Duration, ok func() bool) {
	run.t.Helper()
	for !ok() && time.Since(began) <= limit {
		time.Sleep(200 * time.Millisecond)
	}
	if time.Since(began) > limit {
		run.t.Fatalf("not within %s: %s", limit, what)
	}
}

// tryCreate tries to create a passport through the named node, with a one-second timeout. It returns nil if the write is not
// acknowledged.
func (run *scenarioRun) tryCreate(name string) (p *passport, position uint64) {
	n := run.server(name).node()
	if n == nil {
		return nil, 0
	}

	ctx, cancel := context.WithTimeout(run.t.Context(), time.Second)
	defer cancel()
	p, op := newPassport()
	r, err := n.Submit(ctx, op)
	run.log.note("a write through %s: %v", name, err)
	if err != nil {
		if registry.KindOf(err) != registry.Unavailable {
			run.t.Errorf("%s refuses a good write: %v", name, err)
		}
		return nil, 0
	}
	run.acknowledged = append(run.acknowledged, p)
	return p, r.Position
}

// mustWork requires a write to succeed within the limit. If "proved" is true, the write must also become provable. mustWork
// returns how long the write and the proof took.
//
// Before writing, mustWork waits a second, because a leader may need that long to detect its fault. If the first attempt succeeds
// at once, the returned durations exclude that second. Otherwise they include it.
func (run *scenarioRun) mustWork(limit time.Duration, proved bool) (writes, proofs time.Duration) {
	run.t.Helper()
	const grace = health.ProbeInterval + 100*time.Millisecond
	began, tries := time.Now(), 0
	time.Sleep(grace)
	var p *passport
	var position uint64
	run.await("a write", began, limit, func() bool {
		tries++
		p, position = run.tryCreate(run.asked[tries%len(run.asked)])
		return p != nil
	})
	if time.Since(began) < grace+report.Interval {
		began = began.Add(grace)
	}

	writes = time.Since(began)
	run.await("its proof", began, proofsAfter, func() bool {
		return !proved || slices.ContainsFunc(run.asked, func(name string) bool { return run.proves(name, p, position) })
	})
	return writes, time.Since(began)
}

// mustBeReportedUnhealthy requires that the named node reports its fault, and that the leader lists it as an unhealthy voter.
func (run *scenarioRun) mustBeReportedUnhealthy(name string) {
	fault := run.hosts[name].fault.Load()
	if fault.latent || fault == oneLink && run.voters == 3 { // with one link down, each node still reaches a majority
		return
	}
	run.await(name+" is reported as unhealthy, and another leads", time.Now(), writesAfterStall, func() bool {
		n := run.server(name).node()
		// A running node must report the health fault, with one exception. A restarted node that cannot reach a majority does not
		// take part in Raft yet, and reports the problem only through CheckReady.
		if n == nil && !fault.fatal || n != nil && n.participation.HasStarted() && !n.health.AssessHealth().Active.Affect(fault.ability) {
			return false
		}
		return slices.ContainsFunc(run.leader().LocalOverview().Nodes, func(s wire.NodeStatus) bool {
			return s.Name == name && s.Voter && !s.Healthy && !s.Leader
		})
	})
}

// mustKeepTerm waits until the Raft term has stayed unchanged for the given span. The caller passes the last known term, and the
// time at which that term was observed.
func (run *scenarioRun) mustKeepTerm(term uint64, since time.Time, span time.Duration) {
	run.await("leadership comes to rest", time.Now(), writesAfterStall+span, func() bool {
		if now := run.term(); now != term {
			term, since = now, time.Now()
		}
		return time.Since(since) >= span
	})
}

// mustRecover clears all faults, and requires that every node becomes healthy and has every acknowledged write.
func (run *scenarioRun) mustRecover() {
	run.heal()
	run.await("all nodes are healthy", time.Now(), 90*time.Second, func() bool {
		return !slices.ContainsFunc(run.leader().LocalOverview().Nodes, func(s wire.NodeStatus) bool {
			n := run.server(s.Name).node()
			return n == nil || n.CheckReady() != nil || !s.Healthy || !s.Voter || s.Fitness != wire.Fit
		})
	})
	for _, s := range run.servers {
		run.mustHavePassports(s.name, run.acknowledged...)
	}
}
