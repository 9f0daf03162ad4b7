package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/calls"
)

// waitsBeforeFounding returns a change of settings. If wait is set, nodes wait for greetings before they
// found a cluster, as in production. Otherwise they do not wait.
func waitsBeforeFounding(wait bool) func(string, *Config) {
	return func(_ string, c *Config) {
		if wait {
			c.FoundingWait = 0 // the default
		}
	}
}

// n1 began a registry alone, and others joined. Then n1's disk is replaced, and its settings name no other
// node. It must not found a second registry, in which it would answer, acknowledge and vote.
func TestAWipedFounderFoundsNoSecondRegistry(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, off bool) {
		f := startCluster(t, 1, waitsBeforeFounding(!off))
		for _, name := range []string{"n2", "n3"} {
			f.add(name, false).start()
			f.leader().mustJoin(t, calls.Peer{Name: name, Address: addressOf(name)}, false)
		}
		all := f.fill("n1", 10)
		f.settled()
		n1 := f.server("n1")
		n1.halt()
		all = append(all, f.fill("n2", 5)...)
		n1.wipe()
		f.greetLate()
		n1.start()
		if off {
			testkit.Eventually(t, "n1 founds a registry of its own", func() bool {
				n := n1.node()
				return n != nil && n.leadership.Leading() != nil && !n.votes("n2")
			})
			return
		}
		f.mustHold("n1", all...)
		f.mustAgree()
		testkit.Eventually(t, "n1 votes again", func() bool { return f.leader().votes("n1") })
	})
}

// The same, but no member reaches n1 for a long time. Only its own memory of the founding keeps it from another.
func TestAFounderThatRemembersWaitsForItsMembers(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, off bool) {
		var founded atomic.Bool
		f := startCluster(t, 1, func(_ string, c *Config) { c.Founded = founded.Load() })
		for _, name := range []string{"n2", "n3"} {
			f.add(name, false).start()
			f.leader().mustJoin(t, calls.Peer{Name: name, Address: addressOf(name)}, false)
		}
		held := f.fill("n1", 3)
		f.settled()
		f.halt()
		founded.Store(!off)
		f.server("n1").wipe()
		f.server("n1").start()
		if f.founds("n1") != off {
			t.Fatalf("n1 founds a registry: %t", !off)
		}
		if !off {
			f.server("n2").start()
			f.server("n3").start()
			f.mustHold("n1", held...)
		}
	})
}

// replacedFounders starts a registry whose founders n2 and n3 were replaced by n4 and n5, and returns the
// passports in it. begin gives all three founders empty disks at once. Then no founder has data. n4 and n5
// hold the registry, but no settings name them.
func replacedFounders(t *testing.T, network *memNet, change func(name string, c *Config)) (f *fleet, held []*passport, begin func()) {
	t.Helper()
	f = startClusterOn(t, 3, network, inMemory, change)
	for _, name := range []string{"n4", "n5"} {
		f.add(name, false).start()
		f.leader().mustJoin(t, calls.Peer{Name: name, Address: addressOf(name)}, false)
	}
	held = f.fill("n1", 10)
	f.makeLeader("n4")
	for _, name := range []string{"n2", "n3"} {
		f.leader().mustRemove(t, name)
	}
	f.mustHold("n4", held...)
	f.mustHold("n5", held...)
	return f, held, func() {
		for _, s := range f.servers[:3] {
			s.halt()
			s.wipe()
		}
		f.greetLate()
		for _, s := range f.servers[:3] {
			s.start()
		}
	}
}

// greetLate keeps the founders and the other nodes apart for a second. That is less than a founder waits for a
// greeting.
func (f *fleet) greetLate() {
	founder := func(name string) bool {
		return slices.ContainsFunc(f.founders, func(p calls.Peer) bool { return p.Name == name })
	}
	f.net.setAdmits(func(at, from string) bool { return founder(at) == founder(from) })
	time.AfterFunc(time.Second, func() { f.net.setAdmits(nil) })
}

// founds reports whether the named node soon takes part in a registry, though it is no member of the one that
// exists.
func (f *fleet) founds(name string) bool {
	for began := time.Now(); time.Since(began) < 4*time.Second; time.Sleep(tickInterval) {
		if f.server(name).node() != nil {
			return true
		}
	}
	return false
}

func TestReplacedFoundersFoundNoSecondRegistry(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, off bool) {
		f, held, begin := replacedFounders(t, newNet(), waitsBeforeFounding(!off))
		begin()
		if off {
			if !f.founds("n2") {
				t.Error("n2 has founded nothing without the guard: the test shows nothing")
			}
			return
		}
		f.mustHold("n1", held...)
		if voters := f.leader().voters(); !slices.Contains(voters, "n4") || slices.Contains(voters, "n2") {
			t.Errorf("%v vote: expected those of the registry that there was", voters)
		}
		if f.founds("n2") {
			t.Error("n2, which is no member, takes part in a registry")
		}
	})
}

// A founding node was down for a long time, and was removed. It comes back with an empty disk, to be joined
// again. It is no longer a member, but the members still tell it that the registry exists.
func TestARemovedFounderFoundsNoSecondRegistry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, waitsBeforeFounding(true))
		for _, name := range []string{"n2", "n3", "n4"} {
			f.add(name, false).start()
			f.leader().mustJoin(t, calls.Peer{Name: name, Address: addressOf(name)}, false)
		}
		held := f.fill("n1", 10)
		f.makeLeader("n2")
		n1 := f.server("n1")
		n1.halt()
		f.leader("n1").mustRemove(t, "n1")
		n1.wipe()
		n1.start()
		if f.founds("n1") {
			t.Fatal("n1, which is no member any more, has founded a registry of its own")
		}
		f.leader().mustJoin(t, calls.Peer{Name: "n1", Address: addressOf("n1")}, false)
		f.mustHold("n1", held...)
		f.mustAgree()
	})
}

// n1 is the only founder that is still a member. It hears its leader, but the leader does not hear it. n1
// tells the other founders of the registry.
func TestAFounderThatIsCountedOnTellsTheOthers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		f, held, begin := replacedFounders(t, network, waitsBeforeFounding(true))
		network.cutOneWay("n1", "n4")
		network.cutOneWay("n1", "n5")
		begin()
		if f.founds("n2") {
			t.Error("n2, which is no member, takes part in a registry")
		}
		network.calm()
		f.mustHold("n1", held...)
	})
}

// If the same node founds two registries after all, no entry of one may pass for an entry of the other.
func TestNoTwoFoundingsShareATerm(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		seen := map[uint64]string{}
		for i := range 3 {
			f := startCluster(t, 1, nil)
			leader := f.leader()
			_, term := leader.st.Applied()
			if other := seen[term]; other != "" || term < 1<<30 {
				t.Errorf("registry %d goes on in term %d, and %s too", i, term, other)
			}
			seen[term] = fmt.Sprintf("registry %d", i)
		}
	})
}

// A registry is restored from a backup, so its history parts from what it did after the backup. No entry of
// one history may pass for an entry of the other. So a replica that kept its data ends, instead of showing a
// mixture of both.
func TestAReplicaOfBeforeARestoreEnds(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		r1 := f.add("r1", true)
		r1.start()
		f.leader().mustJoin(t, calls.Peer{Name: "r1", Address: addressOf("r1")}, true)
		f.fill("n1", 5)
		f.mustHold("r1")
		data := f.backup()
		before := f.settled()
		testkit.Eventually(t, "another leads", func() bool {
			_ = before.handover.TransferToBest(t.Context())
			return f.leader().cfg.Name != before.cfg.Name
		})
		lost := f.fill("n1", 10)
		f.mustHold("r1", lost...)
		for _, s := range f.servers {
			s.halt()
		}
		for _, s := range f.servers[:3] {
			s.onDisk()
			if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}
		f.fill("n1", 40)
		r1.start()
		// This fails if r1 has ended already.
		_ = f.leader().Join(inTime(t), calls.Peer{Name: "r1", Address: addressOf("r1")}, true)
		testkit.Eventually(t, "r1 ends", func() bool { return r1.err() != nil })
		if err := r1.err(); !strings.Contains(err.Error(), "different histories of this registry") {
			t.Errorf("r1 ended with %q: expected it to say that the leader is of another history", err)
		}
		if n := r1.node(); n != nil {
			t.Error("r1 runs")
		}
	})
}
