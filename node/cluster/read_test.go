package cluster

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/registry"
)

func TestLinearizableReadSeesAcknowledgedWrites(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		var wg sync.WaitGroup
		for range 16 {
			wg.Go(func() {
				for range 10 {
					p, op := newPassport()
					if _, err := n.Submit(t.Context(), op); err != nil {
						t.Error(err)
						return
					}
					if err := n.AwaitAcknowledgedWrites(t.Context()); err != nil {
						t.Error(err)
					}
					n.mustHavePassports(t, p)
				}
			})
		}
		wg.Wait()
	})
}

// Linearizable reads share a round in which the leader confirms its leadership. A read must not join a round that has already
// begun, because that round's confirmation may be older than the read.
func TestReadDoesNotJoinLeadershipCheckInProgress(t *testing.T) {
	t.Parallel()
	r := newReadRounds()
	first, second := r.join(), r.join()
	if first != second {
		t.Error("two waiting reads got different rounds, want one shared round")
	}
	if began := r.begin(); began != first {
		t.Error("begin returned another round than the one that the reads joined")
	}
	if third := r.join(); third == first {
		t.Error("a request joined a confirmation that had begun before it")
	}

	if r.begin() == nil || r.begin() != nil {
		t.Error("want begin to return the pending round once, and then nil")
	}
}

// AwaitAppliedIndex also returns, with an error, when its context ends.
func TestAwaitAppliedIndexReturnsOnceIndexIsApplied(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		at := n.AppliedIndex()
		if err := n.AwaitAppliedIndex(t.Context(), at); err != nil {
			t.Errorf("AwaitAppliedIndex for the applied index: got %v, want nil", err)
		}

		done := make(chan error, 1)
		go func() { done <- n.AwaitAppliedIndex(t.Context(), at+1) }()
		_, op := newPassport()
		n.mustSubmit(t, op)
		if err := <-done; err != nil {
			t.Errorf("AwaitAppliedIndex for the next index: got %v, want nil", err)
		}

		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := n.AwaitAppliedIndex(ctx, at+1000); registry.KindOf(err) != registry.Unavailable {
			t.Errorf("cancelled WaitIndex: got %v, want Unavailable", err)
		}
	})
}

// watchedContext calls its hook "waits" whenever Done is called, so that a test can detect that a caller is about to block.
type watchedContext struct {
	context.Context
	waits func()
}

func (c watchedContext) Done() <-chan struct{} {
	c.waits()
	return c.Context.Done()
}

// Close must unblock calls of AwaitAppliedIndex. After a snapshot install, the new state opens only when all readers of the old
// state have finished. A blocked reader could therefore keep a follower offline until the follower is so far behind that it needs
// another snapshot.
func TestAwaitAppliedIndexFailsWhenClusterCloses(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		done := make(chan error, 1)
		waits := make(chan struct{})
		ctx := watchedContext{t.Context(), sync.OnceFunc(func() { close(waits) })}
		go func() { done <- n.AwaitAppliedIndex(ctx, n.AppliedIndex()+1000) }()
		<-waits
		if err := n.Cluster.Close(); err != nil {
			t.Fatal(err)
		}
		if err := <-done; !errors.Is(err, lifecycle.ErrClosing) {
			t.Errorf("AwaitAppliedIndex: got %v, want ErrClosing", err)
		}
	})
}

// The test makes the node's record of its leadership one term older than Raft's term. Linearizable reads and writes must
// then fail. Reads with bounded staleness still work, because the node is the only voter.
func TestStaleLeaderTermFailsWritesAndLinearizableReads(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		var read, write error
		// Retry if the node replaced the faked leadership record in the meantime.
		for past := (*lifecycle.LeaderTerm)(nil); past == nil || n.leadership.current.Load() != past; {
			past = &lifecycle.LeaderTerm{Term: n.raft.CurrentTerm() - 1}
			n.leadership.current.Store(past)
			read = n.AwaitAcknowledgedWrites(t.Context())
			_, op := newPassport()
			_, write = n.Submit(t.Context(), op)
		}

		if registry.KindOf(read) != registry.Unavailable {
			t.Errorf("AwaitAcknowledgedWrites in a term without an entry of its own: got %v, want Unavailable", read)
		}
		if registry.KindOf(write) != registry.Unavailable {
			t.Errorf("Submit in a term without an entry of its own: got %v, want Unavailable", write)
		}
		if err := n.CheckStalenessWithinLimit(); err != nil {
			t.Errorf("CheckStalenessWithinLimit on the sole voter: got %v, want nil", err)
		}
	})
}

// With MaxLeaseTimeout, nodes must still be fresh enough to serve reads with bounded staleness (waitSettled checks that). With a
// longer lease, no node would ever be fresh enough.
func TestBoundedReadsSucceedWithMaxLeaseTimeout(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			c.ElectionTimeout = MaxLeaseTimeout
			c.LeaseTimeout = MaxLeaseTimeout
		})
		f.waitSettled()
	})
}

// A restarted node reports a staleness of at least two lease timeouts, because its leader may have been deposed that long ago
// without knowing it. If the node measured staleness from its own start, it would serve bounded reads even when the lease is too
// long to allow them.
func TestRestartedNodeDoesNotUnderstateStaleness(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const lease = 2 * time.Second
		f := startCluster(t, 3, func(_ string, c *Config) { c.ElectionTimeout, c.LeaseTimeout = lease, lease })
		name := f.followers(f.waitSettled())[0]
		f.server(name).halt()
		f.server(name).start()
		testkit.Eventually(t, name+" has heard from its leader", func() bool {
			n := f.server(name).node()
			if n == nil {
				return false
			}
			age, known := n.Staleness()
			if known && age < 2*lease {
				t.Fatalf("%s reports a staleness of %v, want at least %v", name, age, 2*lease)
			}
			return known
		})
	})
}
