package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A long run is go test ./node/cluster -run CrashCluster -crashes 20000; .ci/run makes one of 600. With
// -seed, a run repeats the faults of an earlier one. 600 is several times what
// TestCrashClusterFindsSeededBugs needs to find the rarest bug.
var (
	wantedCrashes = flag.Uint64("crashes", 150, "how many power failures TestCrashCluster lets happen")
	wantedSeed    = flag.Uint64("seed", 0, "which faults TestCrashCluster chooses; 0: others each time")
)

// world is a cluster of three voters and a replica in which everything fails. Its clients remember what they
// were told.
type world struct {
	t         *testing.T
	dir       string
	seed      uint64
	rng       *rand.Rand // used only by the goroutine that causes the faults
	bug       bug        // what is wrong with the nodes; mostly nothing
	seesPages bool       // the kernel tells what of a file is not on the disk yet

	net      *memNet
	founders []calls.Peer
	hosts    []*host // the last is the replica
	book     book
	ledger   history.Ledger
	kept     []*subject // already judged
	begun    time.Time
	over     atomic.Bool
	ghosts   sync.WaitGroup // nodes that run on after a power failure, and operators
	operator sync.Mutex     // held while an operator changes the members or wipes a disk
	duels    sync.WaitGroup
	sparks   chan string // hosts at a moment at which a power failure is of interest
	counts   counts

	weather sync.Mutex
	stormy  bool

	mu    sync.Mutex
	wrong []history.Violation
	deeds []string // all faults, to find the cause of a violation
}

// counts says how often each thing happened in a world.
type counts struct {
	crashes, installs, cuts, wipes, removals, transfers, gaveUp, lost, rounds atomic.Uint64
	acked, unknown, refused, reads, subjects, undecided                       atomic.Uint64
}

func (c *counts) String() string {
	return fmt.Sprintf("%d power failures, %d links cut or slowed, %d disks replaced, %d members removed and joined, %d transfers of leadership, "+
		"%d states installed, %d nodes gave up, %d rounds; %d writes acknowledged, %d unknown, %d refused, %d reads, %d passports judged, %d not decided",
		c.crashes.Load(), c.cuts.Load(), c.wipes.Load(), c.removals.Load(), c.transfers.Load(), c.installs.Load(), c.gaveUp.Load(), c.rounds.Load(),
		c.acked.Load(), c.unknown.Load(), c.refused.Load(), c.reads.Load(), c.subjects.Load(), c.undecided.Load())
}

func (c *counts) add(d *counts) {
	for _, p := range [][2]*atomic.Uint64{
		{&c.crashes, &d.crashes}, {&c.installs, &d.installs}, {&c.cuts, &d.cuts}, {&c.wipes, &d.wipes}, {&c.removals, &d.removals},
		{&c.transfers, &d.transfers}, {&c.gaveUp, &d.gaveUp}, {&c.lost, &d.lost}, {&c.rounds, &d.rounds}, {&c.acked, &d.acked}, {&c.unknown, &d.unknown},
		{&c.refused, &d.refused}, {&c.reads, &d.reads}, {&c.subjects, &d.subjects}, {&c.undecided, &d.undecided},
	} {
		p[0].Add(p[1].Load())
	}
}

// bug is a guard that the nodes of a world lack.
type bug struct {
	change   func(*Config) // takes the guard out; nil: the nodes lack none
	unsynced bool          // a power failure loses what the log's file holds and the disk does not
}

func newWorld(t *testing.T, seed uint64, b bug) *world {
	w := &world{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 0)), bug: b, net: newNet(), begun: time.Now(),
		sparks: make(chan string, 16),
	}
	var err error
	if w.dir, err = os.MkdirTemp(t.TempDir(), "world"); err != nil {
		t.Fatal(err)
	}
	w.net.timeout = paced(250 * time.Millisecond)
	w.net.onRPC = w.onRPC
	w.seesPages = seesUnsyncedPages(w.dir)
	for _, name := range []string{"n1", "n2", "n3"} {
		w.founders = append(w.founders, calls.Peer{Name: name, Address: addressOf(name)})
	}
	for _, p := range w.founders {
		w.hosts = append(w.hosts, w.newHost(p.Name, false))
	}
	w.hosts = append(w.hosts, w.newHost("r1", true))
	return w
}

func (w *world) now() time.Duration { return time.Since(w.begun) }

func (w *world) violated(kind history.Fault, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wrong = append(w.wrong, history.Violation{Kind: kind, Detail: fmt.Sprintf(format, args...)})
}

func (w *world) violations() []history.Violation {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.wrong)
}

// did adds a line to the list of faults.
func (w *world) did(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.deeds = append(w.deeds, fmt.Sprintf("%10v %s", w.now().Round(time.Millisecond), fmt.Sprintf(format, args...)))
}

// live runs rounds of faults. After each round the faults stop, and the cluster must recover completely. live
// ends with the first violation.
func (w *world) live(rounds int) {
	defer w.end()
	w.found()
	for range rounds {
		if len(w.violations()) > 0 {
			return
		}
		w.counts.rounds.Add(1)
		stop := make(chan struct{})
		working := w.clients(stop)
		w.storm(time.Duration(500+w.rng.IntN(1000)) * time.Millisecond)
		w.heal()
		close(stop)
		working.Wait()
		w.duels.Wait()
		w.agree()
		w.judge()
	}
	w.inspect(w.kept)
	for _, h := range w.hosts {
		if l := h.node(); l != nil {
			if err := l.st.VerifyContent(context.Background()); err != nil {
				w.violated(history.Differ, "%s: %v", h.name, err)
			}
		}
	}
}

func (w *world) end() {
	w.over.Store(true)
	w.net.calm()
	for _, h := range w.hosts {
		w.ghosts.Go(h.stop)
	}
	w.ghosts.Wait()
	if err := os.RemoveAll(w.dir); err != nil {
		w.t.Error(err)
	}
}

// within calls do until it returns nil. If that takes longer than d, it records that the cluster does not
// recover.
func (w *world) within(d time.Duration, what string, do func() error) bool {
	deadline := time.Now().Add(d)
	for {
		err := do()
		if err == nil {
			return true
		}
		if len(w.violations()) > 0 {
			return false
		}
		if time.Now().After(deadline) {
			w.violated(history.NoRecovery, "%s: for %v: %v%s", what, d, err, w.describe())
			return false
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// describe tells the condition of all nodes.
func (w *world) describe() string {
	var b strings.Builder
	for _, h := range w.hosts {
		l := h.node()
		if l == nil {
			fmt.Fprintf(&b, "\n\t%s is not up", h.name)
			continue
		}
		s := l.Status()
		_, term := l.st.Applied()
		fmt.Fprintf(&b, "\n\t%s, led by %q in term %d, commit %d, applied %d of term %d, durable %d, log %d..%d, failed %v, members %v, %v",
			s.Role, s.Leader, s.Term, s.Commit, s.Applied, term, s.Durable, s.LogFirst, s.LogLast, l.Err(), s.Members, l.raft.Stats())
	}
	return b.String()
}

// peace is how long a cluster may take to recover after the faults have stopped.
const peace = 45 * time.Second

// found founds the cluster, sometimes with power failures meanwhile.
func (w *world) found() {
	for _, h := range w.hosts {
		h.start()
	}
	for range w.rng.IntN(3) {
		time.Sleep(time.Duration(w.rng.IntN(300)) * time.Millisecond)
		h := w.hosts[w.rng.IntN(len(w.hosts))]
		w.crash(h)
		h.start()
	}
	w.within(peace, "a policy", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		l := w.leader()
		if l == nil {
			return calls.ErrNoLeader
		}
		return (&node{Cluster: l.Cluster, st: l.st}).prepare(ctx)
	})
	w.within(peace, "all nodes are members", w.joinAll)
}

// leader returns a node that believes that it leads; nil if there is none.
func (w *world) leader() *life {
	for _, h := range w.hosts {
		if l := h.node(); l != nil && l.office.leading() != nil {
			return l
		}
	}
	return nil
}

// joinAll makes all hosts members.
func (w *world) joinAll() error {
	l := w.leader()
	if l == nil {
		return calls.ErrNoLeader
	}
	for _, h := range w.hosts {
		if begin.IsMember(l.members(), h.name) {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err := l.membership.askMembership(ctx, membershipRequest{Change: changeJoin, Name: h.name, Address: addressOf(h.name), Replica: h.replica})
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// heal gives all hosts power and waits until all nodes are members. Sometimes it also waits until all
// founders vote.
func (w *world) heal() {
	for _, h := range w.hosts {
		h.start()
	}
	w.operator.Lock() // waits for a change of the members that is under way
	defer w.operator.Unlock()
	for _, h := range w.hosts {
		h.start()
	}
	w.within(peace, "all nodes are members", w.joinAll)
	if w.rng.IntN(3) == 0 {
		w.within(peace, "all founders vote", func() error {
			if !w.threeVote() {
				return errors.New("somebody does not")
			}
			return nil
		})
	}
}

// agree waits until all nodes have the same state at one index, which comes after all acknowledged writes.
func (w *world) agree() {
	w.within(peace, "all states are equal", func() error {
		l := w.hosts[w.counts.rounds.Load()%uint64(len(w.hosts))].node()
		if l == nil {
			return errors.New("a node is not up")
		}
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		report, err := l.Check(ctx, false)
		if err != nil {
			return err
		}
		for _, n := range report.Nodes {
			if strings.Contains(n.Problem, "differs") {
				w.violated(history.Differ, "at index %d: %+v", report.Index, report.Nodes)
			}
		}
		if !report.Equal || len(report.Nodes) != len(w.hosts) {
			_ = w.joinAll() // a removal whose outcome was unknown may have happened since
			return fmt.Errorf("%+v", report)
		}
		return nil
	})
}

// judge compares what clients were told in this round with the model, and with the state of every node.
func (w *world) judge() {
	if len(w.violations()) > 0 {
		return
	}
	all := w.book.close()
	w.inspect(all)
	for _, s := range all {
		if len(s.story.Events) == 0 {
			continue
		}
		w.counts.subjects.Add(1)
		verdict := history.Judge(&s.story, 10*time.Second)
		if verdict.Undecided {
			w.counts.undecided.Add(1)
		}
		for _, v := range append(verdict.Violations, w.ledger.Enter(&s.story)...) {
			w.violated(v.Kind, "%s: %s%s", v.ID, v.Detail, account(&s.story))
		}
	}
	w.kept = append(w.kept, all...)
}

func account(s *history.Subject) string {
	var b strings.Builder
	events := slices.Clone(s.Events)
	slices.SortFunc(events, func(a, b history.Event) int { return int(a.Call - b.Call) })
	for _, e := range events {
		fmt.Fprintf(&b, "\n\t%s", e)
	}
	return b.String()
}

// inspect looks for every acknowledged operation on every node. For the judge, it notes what each node shows,
// as if a client had read it.
func (w *world) inspect(all []*subject) {
	for _, h := range w.hosts {
		l := h.node()
		if l == nil {
			w.violated(history.NoRecovery, "%s is not up", h.name)
			return
		}
		call := w.now()
		if !w.within(peace, "a read index", func() error { return l.ReadIndex(context.Background()) }) {
			return
		}
		for _, s := range all {
			if s.story.ID == "" {
				continue
			}
			e := history.Event{Client: clientCount, Node: h.name, Action: history.Read, Level: wire.Linearizable, Call: call}
			standing := map[registry.OpID]bool{}
			entries, _, err := l.st.History(s.story.ID, nil, 2*subjectEvents)
			for _, entry := range entries {
				standing[entry.Operation.Name] = !entry.Undone
			}
			for op, ack := range s.story.Acked() {
				if !standing[op] {
					w.violated(history.Lost, "%s: operation %s of %s, acknowledged by %s, is not there (%v)%s", h.name, op, s.story.ID, ack.Node, err, account(&s.story))
				}
			}
			v, err := l.st.Record(s.story.ID)
			e.Return = w.now()
			if err == nil {
				e.Outcome, e.Head, e.Seq, e.Position = history.OK, v.Head, v.Seq, v.Position
			} else {
				e.Outcome, e.Refusal = history.Refused, registry.KindOf(err)
			}
			s.story.Events = append(s.story.Events, e)
		}
	}
}

// A cluster loses its power, links, disks and members, again and again, while clients use it.
func TestCrashCluster(t *testing.T) {
	t.Parallel()
	atOnce := 3
	seed, wanted := *wantedSeed, *wantedCrashes
	if seed == 0 {
		seed = rand.Uint64() >> 32
	}
	if testing.Short() {
		wanted, atOnce = min(wanted, 60), 1
	}
	t.Logf("to repeat these faults: -run CrashCluster -crashes %d -seed %d", wanted, seed)
	var total counts
	var next atomic.Uint64
	var living sync.WaitGroup
	shown := func() bool { return total.acked.Load() > 0 && total.installs.Load() > 0 }
	enough := func() bool { n := total.crashes.Load(); return n >= wanted && shown() || n >= 4*wanted }
	for range atOnce {
		living.Go(func() {
			for !enough() && !t.Failed() {
				w := newWorld(t, seed+next.Add(1)-1, bug{})
				w.live(6)
				total.add(&w.counts)
				if wrong := w.violations(); len(wrong) > 0 {
					t.Errorf("world with seed %d: %d violations", w.seed, len(wrong))
					for _, v := range wrong[:min(len(wrong), 5)] {
						t.Errorf("%s: %s", v.Kind, v.Detail)
					}
					t.Log("what was done:\n" + strings.Join(w.deeds[max(0, len(w.deeds)-80):], "\n"))
				}
			}
		})
	}
	living.Wait()
	t.Log(&total)
	if !shown() {
		t.Error("the test shows nothing")
	}
}

// The same test finds the bug when a node lacks one of its guards.
func TestCrashClusterFindsSeededBugs(t *testing.T) {
	if !*unguarded {
		t.Skip("that the harness finds seeded bugs is NOT tested: it is with -unguarded, as .ci/run does")
	}
	t.Parallel()
	for _, tt := range []struct {
		name string
		bug  bug
	}{
		{"an append that is acknowledged before it is synced", bug{unsynced, true}},
		{"a log that is cut past what is durable", bug{change: func(c *Config) { rewire(c, unflushed, bareLog) }}},
		{"reads without a confirmation", bug{change: unconfirmed}},
		{"a vote without data", bug{change: unadmitted}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var total counts
			began := time.Now()
			for seed := uint64(1); time.Since(began) < 5*time.Minute; seed++ {
				w := newWorld(t, seed, tt.bug)
				w.live(6)
				total.add(&w.counts)
				if wrong := w.violations(); len(wrong) > 0 {
					first, _, _ := strings.Cut(wrong[0].Detail, "\n")
					t.Logf("found after %v: %s: %s (%s)", time.Since(began).Round(time.Millisecond), wrong[0].Kind, first, &total)
					return
				}
			}
			t.Errorf("it was not found: %s", &total)
		})
	}
}
