package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard runs a test twice: first with the guard, and then
// without it (guardOff). The second run expects the failure that the guard prevents.

// A leader is cut off with entries that no other node has. The new leader prepares an AppendEntries request for the deposed
// leader before the first entry of the new term has been written. The request therefore lacks that entry. It is sent later, with
// a commit index that covers the entry. The deposed leader must not conclude from that index that its own entries are committed.
func TestDeposedLeaderDoesNotCommitUnreplicatedEntries(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		if overwriteUncommittedTail(t, guardOff) != guardOff {
			t.Error("without the guard n1 did not commit its own tail, so this test cannot detect the bug")
		}
	})
}

// overwriteUncommittedTail makes a new leader overwrite entries that only n1 has. It reports whether n1 treated those entries as
// committed, which may happen only with the guard off.
func overwriteUncommittedTail(t *testing.T, guardOff bool) (committedTail bool) {
	t.Helper()
	network := newNet()
	f := startClusterOn(t, 3, network, inMemory, func(name string, c *Config) {
		longTimeouts(name, c)
		if name == "n1" { // n1 must stay leader long enough to write several entries alone
			c.ElectionTimeout = 3 * time.Second
			c.LeaseTimeout = 3 * time.Second
		}
		if guardOff {
			rewire(c, withoutRPCFilter)
		}
	})

	f.waitAllUp()
	f.createPassports("n1", 3)
	deposed := f.makeLeader("n1")
	// Wait for the seal now. Appends are blocked below, and a follower that was stuck appending a seal could not vote.
	f.mustSeal()

	// Cut n1 off, block the others' logs, and let n1 append entries that only it has.
	f.waitSettled()
	next := f.server("n2").node()
	other := f.server("n3").node()
	network.refuse("n1")
	releaseNext := next.blockAppends(t)
	releaseOther := other.blockAppends(t)
	var lost []*passport
	before := deposed.raft.LastIndex()
	for range 6 { // adds one entry each time
		p, op := newPassport()
		lost = append(lost, p)
		go func() { _ = f.tryWrite("n1", op, 300*time.Millisecond) }()
		at := deposed.raft.LastIndex()
		for end := time.Now().Add(time.Second); deposed.raft.LastIndex() == at && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
	}

	if deposed.raft.LastIndex() < before+3 {
		t.Fatalf("precondition not met: n1's log ends at %d, before at %d", deposed.raft.LastIndex(), before)
	}

	// Either of the others may win the election. From here on, the variable "next" is the winner.
	testkit.Eventually(t, "another leads", func() bool {
		if other.raft.State() == raft.Leader {
			next, other = other, next
			releaseNext, releaseOther = releaseOther, releaseNext
		}
		return next.raft.State() == raft.Leader
	})

	releaseOther()
	first := next.raft.LastIndex()
	// The leader retries its requests to n1 with a growing backoff. It prepares each request before the backoff, but sets the
	// request's commit index afterwards. One such backoff begins about 3.5 s after the election, and ends at about 5.5 s.
	time.Sleep(4500 * time.Millisecond)
	releaseNext()
	testkit.Eventually(t, "the first entry is committed", func() bool { return next.raft.CommitIndex() > first })

	// Reconnect n1, so that the prepared request arrives.
	network.setAdmits(nil)

	p, op := newPassport()
	f.write(next.cfg.Name, op)
	appliedTail := func() bool {
		n := f.server("n1").node()
		if n == nil || n.Err() != nil {
			return true
		}
		for _, p := range lost {
			if n.hasPassport(p) {
				return true
			}
		}
		return false
	}
	if guardOff {
		testkit.Eventually(t, "n1 has exited, or caught up", func() bool { return appliedTail() || f.server("n1").node().hasPassport(p) })
		return appliedTail()
	}
	f.mustHavePassports("n1", p)
	if appliedTail() {
		t.Errorf("n1 shows what was never committed, or has ended: %v", f.server("n1").err())
	}
	f.mustAgree()
	return false
}
