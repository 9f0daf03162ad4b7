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
	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A long run is go test ./node/cluster -run 'CrashCluster$' -crashes 20000 -seed 1000.
var (
	wantedCrashes = flag.Uint64("crashes", 40, "how many power failures TestCrashCluster lets happen")
	wantedSeed    = flag.Uint64("seed", 1, "which faults TestCrashCluster chooses")
)

// world is a fleet of three voters and a replica, the last server, in which everything fails. Its clients remember
// what they were told.
type world struct {
	*fleet
	seed uint64
	rng  *rand.Rand // used only by the goroutine that causes the faults
	bug  bug        // what is wrong with the nodes; mostly nothing

	book    book
	ledger  history.Ledger
	kept    []*subject // already judged
	begun   time.Time
	chores  sync.WaitGroup // operators, and clients of a duel
	joining atomic.Bool    // an operator is joining a member that was removed
	stormy  atomic.Bool
	sparks  chan string  // servers at a moment at which a power failure is of interest
	powered chan *server // servers whose power is back
	counts  *counts

	mu    sync.Mutex
	wrong []history.Violation
}

// counts says how often each thing happened in one or more worlds.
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

// bug is a guard that the nodes of a world lack.
type bug struct {
	change   func(*Config) // takes the guard out; nil: the nodes lack none
	unsynced bool          // a power failure loses the last appends to the log
}

// liveWorld plays one world in a bubble of its own. It returns the violations and the world's history.
func liveWorld(t *testing.T, seed uint64, b bug, total *counts) (wrong []history.Violation, log string) {
	bubble(t, func(t *testing.T) {
		w := &world{
			seed: seed, rng: rand.New(rand.NewPCG(seed, 0)), bug: b, begun: time.Now(), counts: total,
			sparks: make(chan string, 16), powered: make(chan *server, 1024),
		}
		network := newNet()
		network.timeout, network.latency, network.onRPC = 250*time.Millisecond, 300*time.Microsecond, w.onRPC
		w.fleet = newFleet(t, 3, network, w.configure)
		w.add("r1", true)
		w.reopens = w.ended
		w.live(4)
		wrong, log = w.violations(), w.log.String()+w.describe()
	})
	return wrong, log
}

// configure makes elections quick, so that many fit between the faults.
func (w *world) configure(_ string, c *Config) {
	c.HeartbeatTimeout, c.ProposeTimeout, c.LeaderWait = 100*time.Millisecond, 1500*time.Millisecond, 200*time.Millisecond
	c.FlushInterval, c.TrailingBytes, c.RemoveDeadAfter, c.FoundingWait = time.Second, 128<<10, -1, 0
	if w.bug.change != nil {
		w.bug.change(c)
	}
}

// ended judges why a node has ended by itself, and reports whether it is opened again.
func (w *world) ended(s *server, why error) bool {
	switch {
	case errors.Is(why, fsm.ErrReplaced):
		w.counts.installs.Add(1)
		w.spark(s.name)
	case strings.Contains(why.Error(), "leadership transfer"):
		w.counts.gaveUp.Add(1)
	default:
		w.violated(history.Crashed, "%s has ended: %v", s.name, why)
		return false
	}
	return true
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

// live runs rounds of faults. After each round the faults stop, and the cluster must recover completely. live
// ends with the first violation.
func (w *world) live(rounds int) {
	w.found()
	for round := range rounds {
		if len(w.violations()) > 0 {
			return
		}
		w.counts.rounds.Add(1)
		stop := make(chan struct{})
		working := w.clients(round, stop)
		w.storm(time.Duration(500+w.rng.IntN(1000)) * time.Millisecond)
		w.heal()
		close(stop)
		working.Wait()
		w.agree(w.servers[round%len(w.servers)])
		w.judge()
	}
	w.inspect(w.kept)
	for _, h := range w.servers {
		if l := h.node(); l != nil {
			if err := l.st.VerifyContent(context.Background()); err != nil {
				w.violated(history.Differ, "%s: %v", h.name, err)
			}
		}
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
			w.violated(history.NoRecovery, "%s: for %v: %v", what, d, err)
			return false
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// peace is how long a cluster may take to recover after the faults have stopped.
const peace = 45 * time.Second

// found founds the cluster, sometimes with power failures meanwhile.
func (w *world) found() {
	for _, h := range w.servers {
		h.start()
	}
	for range w.rng.IntN(3) {
		time.Sleep(time.Duration(w.rng.IntN(300)) * time.Millisecond)
		h := w.servers[w.rng.IntN(len(w.servers))]
		w.crash(h)
		h.start()
	}
	w.within(peace, "a policy", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		l := w.anyLeader()
		if l == nil {
			return calls.ErrNoLeader
		}
		return l.prepare(ctx)
	})
	w.within(peace, "all nodes are members", w.joinAll)
}

// anyLeader returns a node that believes that it leads; nil if there is none.
func (w *world) anyLeader() *node {
	for _, h := range w.servers {
		if l := h.node(); l != nil && l.leadership.Leading() != nil {
			return l
		}
	}
	return nil
}

// joinAll makes all servers members.
func (w *world) joinAll() error {
	l := w.anyLeader()
	if l == nil {
		return calls.ErrNoLeader
	}
	for _, h := range w.servers {
		if begin.IsMember(l.members(), h.name) {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err := l.changer.SendOnce(ctx, membership.Request{Change: membership.ChangeJoin, Name: h.name, Address: addressOf(h.name), Replica: h.replica})
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// heal gives all servers power and waits until all nodes are members. Sometimes it also waits until all
// founders vote.
func (w *world) heal() {
	for _, h := range w.servers {
		h.start()
	}
	w.chores.Wait()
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
func (w *world) agree(asked *server) {
	w.within(peace, "all states are equal", func() error {
		l := asked.node()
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
		if !report.Equal || len(report.Nodes) != len(w.servers) {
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
	for _, h := range w.servers {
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
	crashCluster(t, *wantedSeed, *wantedCrashes)
}

// crashCluster plays worlds, from a seed on, until there were enough power failures. A seed gives the same choices,
// but the order of goroutines and Raft's time-outs differ from run to run.
func crashCluster(t *testing.T, seed, crashes uint64) {
	var total counts
	shown := func() bool { return total.acked.Load() > 0 && total.installs.Load() > 0 }
	for ; total.crashes.Load() < crashes || !shown(); seed++ {
		if total.crashes.Load() > crashes+1000 {
			t.Fatalf("the test shows nothing: %s", &total)
		}
		wrong, log := liveWorld(t, seed, bug{}, &total)
		for _, v := range wrong[:min(len(wrong), 5)] {
			t.Errorf("%s: %s", v.Kind, v.Detail)
		}
		if len(wrong) > 0 {
			t.Fatalf("%d violations with -seed %d. The history:\n%s", len(wrong), seed, log)
		}
	}
	t.Log(&total)
}
