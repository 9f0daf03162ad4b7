//go:build e2e && linux

package nemesis

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// A goroutine that injects faults first claims its nodes. To preserve a quorum, at most one voter may be claimed at a time,
// unless one goroutine claims all nodes. The replica is exempt.
func TestOnlyOneVoterIsDisruptedAtOnce(t *testing.T) {
	t.Parallel()
	nodes := []*fleet.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}, {Name: "n4", Replica: true}}
	c := newClaims()
	var mu sync.Mutex
	down := map[*fleet.Node]int{}

	// The function track records a claim (+1) or a release (-1), and checks that at most one voter is claimed.
	track := func(delta int, claimed ...*fleet.Node) {
		mu.Lock()
		defer mu.Unlock()
		for _, n := range claimed {
			down[n] += delta
		}

		voters := 0
		for _, n := range nodes[:3] {
			if down[n] > 0 {
				voters++
			}
		}

		if voters > 1 && len(claimed) == 1 {
			t.Errorf("%d voters are claimed at once, want at most 1", voters)
		}
	}

	// Six goroutines claim and release at random: usually one node, and one time in ten all of them.
	var lanes sync.WaitGroup
	for seed := range uint64(6) {
		lanes.Go(func() {
			random := rand.New(rand.NewPCG(seed, 0))
			for range 300 {
				if random.IntN(10) == 0 {
					if !c.everyone(t.Context()) {
						t.Error("claiming all nodes failed")
						return
					}
					track(1, nodes...)
					track(-1, nodes...)
					c.free(nil)
					continue
				}

				n := nodes[random.IntN(len(nodes))]
				if !c.one(t.Context(), n) {
					t.Errorf("claiming %s failed", n.Name)
					return
				}

				track(1, n)
				track(-1, n)
				c.free(n)
			}
		})
	}
	lanes.Wait()
	if c.voter() != nil || len(c.holds) != 0 {
		t.Errorf("after all releases: got the claims %v, want none", c.holds)
	}

	// While n1 is claimed, no other voter can be claimed, but the replica can.
	if !c.one(t.Context(), nodes[0]) {
		t.Fatal("claiming n1 failed")
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if c.one(cancelled, nodes[1]) || c.everyone(cancelled) {
		t.Error("a second voter was claimed")
	}
	if !c.one(t.Context(), nodes[0]) || !c.one(t.Context(), nodes[3]) {
		t.Error("claiming n1 again, or the replica, failed: want both to succeed")
	}
}
