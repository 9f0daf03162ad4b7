package cluster

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard runs a test twice: first with the guard, and then
// without it (guardOff). The second run expects the failure that the guard prevents.

// startDeposedLeader returns a cluster in which n1 believes for ten seconds that it leads, although another node has been
// elected. The new leader has acknowledged an update of p that n1 lacks. Raft messages to n1 are held back, while other RPCs
// between nodes pass.
//
// In production, this happens to a leader whose process or machine resumes from a pause. It lasts until the leader notices that
// its lease has expired. The test gives n1 a long lease instead of pausing it.
//
// beforeElection is called once Raft messages to n1 are held back, but before another node is elected. The "change" callback
// modifies n1's configuration, usually to disable a guard.
func startDeposedLeader(t *testing.T, change func(*Config), beforeElection func(f *fleet, n1 *node)) (f *fleet, n1 *node, p *passport) {
	t.Helper()
	return startDeposedLeaderWith(t, func(name string, c *Config) {
		if name == "n1" {
			change(c)
		}
	}, beforeElection)
}

// startDeposedLeaderWith is like startDeposedLeader, but calls the "change" callback for every node.
func startDeposedLeaderWith(t *testing.T, change func(string, *Config), beforeElection func(*fleet, *node)) (f *fleet, n1 *node, p *passport) {
	t.Helper()
	network := newNet()
	network.timeout = time.Minute // held messages never time out
	f = startClusterOn(t, 3, network, inMemory, func(name string, c *Config) {
		change(name, c)
		if name == "n1" {
			c.ElectionTimeout = 10 * time.Second
			c.LeaseTimeout = 10 * time.Second
		}
	})

	f.waitSettled()
	n1 = f.makeLeader("n1")
	p, op := newPassport()
	f.write("n1", op)
	f.waitSettled()
	n1.pauseFollow(t) // the freshness loop would consume the responses that a test holds back
	if err := n1.AwaitAcknowledgedWrites(timeoutContext(t)); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "n1 has no open question", func() bool { return len(n1.pendingTermQueries()) == 0 })

	f.net.holdRaft("n2", "n1")
	f.net.holdRaft("n3", "n1")
	beforeElection(f, n1)
	other := f.leader("n1").cfg.Name
	op = p.next(registry.Update)
	f.write(other, op)
	p.setHead(op)
	if n1.leadership.Leading() == nil {
		t.Fatal("precondition not met: n1 does not believe that it leads")
	}
	return f, n1, p
}

// pauseFollow pauses the loop that updates the node's freshness, until the returned function is called or the test ends.
func (n *node) pauseFollow(t *testing.T) (resume func()) {
	_ = n.freshness.mu.Acquire(context.Background(), 1)
	resume = sync.OnceFunc(func() { n.freshness.mu.Release(1) })
	t.Cleanup(resume)
	return resume
}

// pendingTermQueries returns a map with a key for each voter to which a term query is in flight. The node sends these queries to
// confirm its leadership. Each value is the number of callers waiting for the next query to that voter.
func (n *node) pendingTermQueries() map[string]int {
	q := &n.reads.termQueries
	q.mu.Lock()
	defer q.mu.Unlock()
	open := make(map[string]int)
	for name, callers := range q.waiting {
		open[name] = len(callers)
	}
	return open
}

// mustNotReadStale requires that a linearizable read on n1 fails or shows the acknowledged update. With the
// guard off, it requires a stale read.
func mustNotReadStale(t *testing.T, n1 *node, p *passport, guardOff bool, read func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), stuckFor)
	defer cancel()
	if stale := read(ctx) == nil && !n1.hasPassport(p); stale != guardOff {
		t.Errorf("the linearizable read was stale: got %t, want %t", stale, guardOff)
	}
}

// A leader must have a majority confirm its leadership before a linearizable read. Otherwise a read on a deposed leader would
// miss the update of p.
func TestDeposedLeaderServesNoLinearizableRead(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		_, n1, p := startDeposedLeader(t, applyIf(guardOff, skipLeaderConfirmation), func(*fleet, *node) {})
		mustNotReadStale(t, n1, p, guardOff, n1.AwaitAcknowledgedWrites)
	})
}

// When a paused leader resumes, it finds responses to old heartbeats in its buffers. The leader must not accept those responses
// as confirmation that it still leads.
func TestOldHeartbeatRepliesDoNotConfirmLeadership(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f, n1, p := startDeposedLeader(t, applyIf(guardOff, confirmedByRaft), func(f *fleet, n1 *node) {
			n1.raft.VerifyLeader() // makes Raft send heartbeats now
			testkit.Eventually(t, "answers to heartbeats are in flight", func() bool {
				return f.net.answersHeld("n2", "n1") > 1 && f.net.answersHeld("n3", "n1") > 1
			})
			f.net.holdRaft("n1", "*") // the answer to a new heartbeat would tell n1 of the new term
		})
		mustNotReadStale(t, n1, p, guardOff, func(ctx context.Context) error {
			answer := make(chan error, 1)
			go func() { answer <- n1.AwaitAcknowledgedWrites(ctx) }()
			synctest.Wait() // wait until the read is blocked on its leadership confirmation
			f.net.releaseAnswers("n2", "n1")
			f.net.releaseAnswers("n3", "n1")
			return <-answer
		})
	})
}

// A deposed leader must not reject an operation as invalid merely because its own state lacks the preceding operation.
func TestDeposedLeaderDoesNotRejectValidWrite(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f, _, p := startDeposedLeader(t, applyIf(guardOff, skipLeaderConfirmation), func(*fleet, *node) {})
		unknown, op := newPassport()
		f.write(f.leader("n1").cfg.Name, op)
		for _, next := range []*registry.Operation{p.next(registry.Update), unknown.next(registry.Update)} {
			err := f.tryWrite("n1", next, stuckFor)
			switch kind := registry.KindOf(err); {
			case err == nil:
				t.Error("a deposed leader accepted a write")
			case (kind != registry.Unavailable) != guardOff:
				t.Errorf("valid write on a deposed leader: got %v, want Unavailable exactly when the guard is on", err)
			}
		}
	})
}

// A deposed leader must not reject a membership change as invalid merely because it missed the preceding change.
func TestDeposedLeaderDoesNotRejectValidMembershipChange(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f, n1, _ := startDeposedLeader(t, applyIf(guardOff, skipLeaderConfirmation), func(*fleet, *node) {})
		f.leader("n1").mustAddReplica(t, "r1")
		ctx, cancel := context.WithTimeout(t.Context(), stuckFor)
		defer cancel()
		err := n1.RemoveMember(ctx, "r1")
		switch kind := registry.KindOf(err); {
		case err == nil:
			t.Error("a deposed leader changed the members")
		case (kind != registry.Unavailable) != guardOff:
			t.Errorf("valid removal on a deposed leader: got %v, want Unavailable exactly when the guard is on", err)
		}
	})
}

// A leader's process is paused, while another node is elected and acknowledges a write. The old leader then resumes one component
// at a time, Raft last. It must never understate its staleness.
func TestPausedLeaderDoesNotUnderstateStaleness(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(_ string, c *Config) { applyIf(guardOff, skipLeaderConfirmation)(c) })
		f.waitSettled()
		n1 := f.makeLeader("n1")
		resumeRaft := n1.pauseRaft(t)
		resumeRest := n1.pauseFollow(t)
		f.net.isolate("n1")
		p, op := newPassport()
		f.write(f.leader("n1").cfg.Name, op)
		acknowledged := time.Now()
		f.net.holdRaft("*", "n1")
		f.net.reconnect("n1", "*")
		resumeRest()
		testkit.Eventually(t, "n1 continues", func() bool { return n1.follower.pauses.Load() > 0 })

		// While n1 lacks the write, its staleness must be at least the time since that write was acknowledged.
		understated := false
		for range 40 {
			began := time.Now()
			age, known := n1.Staleness()
			if known && !n1.hasPassport(p) && age < began.Sub(acknowledged) {
				understated = true
			}
			time.Sleep(tickInterval / 2)
		}

		if n1.raft.State() != raft.Leader {
			t.Error("precondition not met: n1 does not believe that it leads")
		}
		if understated != guardOff {
			t.Errorf("the deposed leader understated its staleness: got %t, want %t", understated, guardOff)
		}
		resumeRaft()
	})
}

// pauseRaft stops the main loop of a leader's Raft in the middle of a log write, until the returned function is called.
func (n *node) pauseRaft(t *testing.T) (resume func()) {
	t.Helper()
	resume = n.blockAppends(t)
	_, op := newPassport()
	go func() { _, _ = n.Submit(t.Context(), op) }()
	testkit.Eventually(t, "Raft waits for its log", func() bool { return n.disk.ending.Load() > 0 })
	return resume
}
