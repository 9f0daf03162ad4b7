package cluster

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
)

// waitsBeforeFounding returns a configuration hook. If its argument is true, nodes wait for a hello from an existing cluster
// before they bootstrap a new one, as in production.
func waitsBeforeFounding(wait bool) func(string, *Config) {
	return func(_ string, c *Config) {
		if wait {
			c.FoundingWait = 0 // the default
		}
	}
}

// n1 bootstraps a registry alone, and other nodes join. Then n1's disk is replaced. Although n1's settings list no other node, n1
// must not bootstrap a second registry. If it did, it would serve reads, acknowledge writes and vote in that second registry.
// With guardOff, n1 does not wait for a hello from the existing cluster, and the test expects n1 to bootstrap the second
// registry.
func TestWipedFounderDoesNotBootstrapAgain(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 1, waitsBeforeFounding(!guardOff))
		for _, name := range []string{"n2", "n3"} {
			f.add(name, false).start()
			f.leader().mustJoin(t, peerrpc.Peer{Name: name, Address: addressOf(name)}, false)
		}

		all := f.createPassports("n1", 10)
		f.waitSettled()
		n1 := f.server("n1")
		n1.halt()
		all = append(all, f.createPassports("n2", 5)...)
		n1.wipe()
		f.delayGreetings()
		n1.start()
		if guardOff {
			testkit.Eventually(t, "n1 founds a registry of its own", func() bool {
				n := n1.node()
				return n != nil && n.leadership.Leading() != nil && !n.votes("n2")
			})
			return
		}
		f.mustHavePassports("n1", all...)
		f.mustAgree()
		testkit.Eventually(t, "n1 votes again", func() bool { return f.leader().votes("n1") })
	})
}

// A wiped founder restarts while all other members are down, so it receives no hello. Only Config.Founded keeps it from
// bootstrapping a second registry.
func TestFoundedSettingPreventsSecondBootstrap(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		var founded atomic.Bool
		f := startCluster(t, 1, func(_ string, c *Config) { c.Founded = founded.Load() })
		for _, name := range []string{"n2", "n3"} {
			f.add(name, false).start()
			f.leader().mustJoin(t, peerrpc.Peer{Name: name, Address: addressOf(name)}, false)
		}

		passports := f.createPassports("n1", 3)
		f.waitSettled()
		f.halt()
		founded.Store(!guardOff)
		f.server("n1").wipe()
		f.server("n1").start()
		if f.startsRaftSoon("n1") != guardOff {
			t.Fatalf("n1 founded a registry: got %t, want %t", !guardOff, guardOff)
		}
		if !guardOff {
			f.server("n2").start()
			f.server("n3").start()
			f.mustHavePassports("n1", passports...)
		}
	})
}

// replacedFounders starts a registry in which n4 and n5 have replaced the founders n2 and n3, and returns its passports. The
// returned wipeFounders function restarts all three founders with empty disks. After that, only n4 and n5 have the registry's
// data, and neither appears in any node's settings.
func replacedFounders(t *testing.T, network *memNet, change func(name string, c *Config)) (f *fleet, passports []*passport, wipeFounders func()) {
	t.Helper()
	f = startClusterOn(t, 3, network, inMemory, change)
	for _, name := range []string{"n4", "n5"} {
		f.add(name, false).start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: name, Address: addressOf(name)}, false)
	}

	passports = f.createPassports("n1", 10)
	f.makeLeader("n4")
	for _, name := range []string{"n2", "n3"} {
		f.leader().mustRemove(t, name)
	}
	f.mustHavePassports("n4", passports...)
	f.mustHavePassports("n5", passports...)
	return f, passports, func() {
		for _, s := range f.servers[:3] {
			s.halt()
			s.wipe()
		}
		f.delayGreetings()
		for _, s := range f.servers[:3] {
			s.start()
		}
	}
}

// delayGreetings partitions the founders from the other nodes for one second. A founder waits longer than that for a hello.
func (f *fleet) delayGreetings() {
	founder := func(name string) bool {
		return slices.ContainsFunc(f.founders, func(p peerrpc.Peer) bool { return p.Name == name })
	}
	f.net.setAdmits(func(at, from string) bool { return founder(at) == founder(from) })
	time.AfterFunc(time.Second, func() { f.net.setAdmits(nil) })
}

// startsRaftSoon reports whether the named node starts Raft within four seconds. Raft starts only after a leader admits the node
// or the node bootstraps. So if no leader was reachable, a true result means that the node has bootstrapped a new registry.
func (f *fleet) startsRaftSoon(name string) bool {
	for began := time.Now(); time.Since(began) < 4*time.Second; time.Sleep(tickInterval) {
		if f.server(name).node() != nil {
			return true
		}
	}
	return false
}

// All three founders lose their disks after n4 and n5 have taken over. The founders must discover the existing registry instead
// of bootstrapping a new one. n1 is still a member, and catches up. n2 was removed, and stays out.
func TestReplacedFoundersDoNotBootstrapAgain(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f, passports, wipeFounders := replacedFounders(t, newNet(), waitsBeforeFounding(!guardOff))
		wipeFounders()
		if guardOff {
			if !f.startsRaftSoon("n2") {
				t.Error("n2 has founded nothing without the guard, so this test cannot detect the bug")
			}
			return
		}
		f.mustHavePassports("n1", passports...)
		if voters := f.leader().voters(); !slices.Contains(voters, "n4") || slices.Contains(voters, "n2") {
			t.Errorf("voters: got %v, want n4 and not n2", voters)
		}

		if f.startsRaftSoon("n2") {
			t.Error("n2, which is no member, takes part in a registry")
		}
	})
}

// A founder was down for a long time, and was removed. It comes back with an empty disk, so that it can be added again. Although
// the founder is no longer a member, the members still tell it that the registry exists.
func TestRemovedFounderDoesNotBootstrapAgain(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, waitsBeforeFounding(true))
		for _, name := range []string{"n2", "n3", "n4"} {
			f.add(name, false).start()
			f.leader().mustJoin(t, peerrpc.Peer{Name: name, Address: addressOf(name)}, false)
		}

		passports := f.createPassports("n1", 10)
		f.makeLeader("n2")
		n1 := f.server("n1")
		n1.halt()
		f.leader("n1").mustRemove(t, "n1")
		n1.wipe()
		n1.start()
		if f.startsRaftSoon("n1") {
			t.Fatal("n1, which is no member any more, has founded a registry of its own")
		}

		f.leader().mustJoin(t, peerrpc.Peer{Name: "n1", Address: addressOf("n1")}, false)
		f.mustHavePassports("n1", passports...)
		f.mustAgree()
	})
}

// n1 is the only founder that is still a member. It receives the leader's messages, but cannot reach the leader. n1 must still
// tell the other founders that the registry exists.
func TestWipedFoundersDiscoverExistingCluster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		f, passports, wipeFounders := replacedFounders(t, network, waitsBeforeFounding(true))
		network.cutOneWay("n1", "n4")
		network.cutOneWay("n1", "n5")
		wipeFounders()
		if f.startsRaftSoon("n2") {
			t.Error("n2, which is no member, takes part in a registry")
		}
		network.clearFaults()
		f.mustHavePassports("n1", passports...)
	})
}

// Each bootstrap picks a different initial term. If a node does bootstrap twice, Raft then cannot mistake one registry's entries
// for the other's.
func TestBootstrapChoosesUniqueTerm(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		seen := map[uint64]string{}
		for i := range 3 {
			f := startCluster(t, 1, nil)
			leader := f.leader()
			_, term := leader.st.AppliedIndexAndTerm()
			if other := seen[term]; other != "" || term < 1<<30 {
				t.Errorf("registry %d has the term %d (also used by %q), want a unique term of at least 2^30", i, term, other)
			}
			seen[term] = fmt.Sprintf("registry %d", i)
		}
	})
}

// A restore from a backup drops the writes that followed the backup, so the registry's history diverges. A replica that kept
// those writes must exit, instead of serving a mixture of both histories.
func TestDivergedReplicaExitsAfterClusterRestore(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		r1 := f.add("r1", true)
		r1.start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "r1", Address: addressOf("r1")}, true)
		backedUp := f.createPassports("n1", 5)
		f.mustHavePassports("r1", backedUp...)

		// After the backup, the leader changes, and the replica receives ten more passports.
		data := f.backup()
		before := f.waitSettled()
		testkit.Eventually(t, "another leads", func() bool {
			_ = before.handover.TransferToHealthiest(t.Context())
			return f.leader().cfg.Name != before.cfg.Name
		})

		lost := f.createPassports("n1", 10)
		f.mustHavePassports("r1", lost...)
		for _, s := range f.servers {
			s.halt()
		}

		// Only the three voters are restored. Their new history grows longer than the replica's.
		for _, s := range f.servers[:3] {
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}

		f.createPassports("n1", 40)
		r1.start()
		// Ignore the error, because AddMember fails if r1 has already exited.
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_ = f.leader().AddMember(ctx, peerrpc.Peer{Name: "r1", Address: addressOf("r1")}, true)
		testkit.Eventually(t, "r1 exits", func() bool { return r1.err() != nil })
		if err := r1.err(); !strings.Contains(err.Error(), "different histories of this registry") {
			t.Errorf("r1 exited with %q, want it to say that the leader is of another history", err)
		}
		if n := r1.node(); n != nil {
			t.Error("r1 still runs, want it to have exited")
		}
	})
}
