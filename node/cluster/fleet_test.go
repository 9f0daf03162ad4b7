package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// fleet is a test cluster: several nodes in one process, on an in-memory network with fault injection.
type fleet struct {
	t        testing.TB
	net      *memNet
	founders []peerrpc.Peer
	change   func(name string, c *Config) // changes a node's settings; may be nil
	servers  []*server
	log      fleetLog

	// The function "reopens" reports whether a server should open a new node after its node has exited with the given error.
	reopens func(s *server, why error) bool
}

func addressOf(name string) string { return name + ":7500" }

// startCluster starts n founding members, named n1, n2 and so on, with their states in crashable memory. It
// waits until all of them vote and the cluster has a policy.
func startCluster(t testing.TB, n int, change func(name string, c *Config)) *fleet {
	t.Helper()
	return startClusterOn(t, n, newNet(), inMemory, change)
}

// startClusterOn is like startCluster, but uses the given network and file systems. fs returns the file system for a node's
// state. If fs is nil, the states are on the real disk.
func startClusterOn(t testing.TB, n int, network *memNet, fs func(name string) vfs.FS, change func(name string, c *Config)) *fleet {
	t.Helper()
	f := newFleet(t, n, network, change)
	for _, s := range f.servers {
		s.fs = nil
		if fs != nil {
			s.fs = fs(s.name)
		}
		s.start()
	}
	f.prepare()
	return f
}

// inMemory returns a crashable file system in memory, for the state of a node.
func inMemory(string) vfs.FS { return vfs.NewCrashableMem() }

// newFleet creates servers for n founding members without starting them.
func newFleet(t testing.TB, n int, network *memNet, change func(name string, c *Config)) *fleet {
	t.Helper()
	f := &fleet{t: t, net: network, change: change}
	network.log = &f.log
	f.reopens = func(_ *server, why error) bool {
		return errors.Is(why, fsm.ErrStateReplaced) || errors.Is(why, ErrRolledBack)
	}
	for i := range n {
		name := fmt.Sprintf("n%d", i+1)
		f.founders = append(f.founders, peerrpc.Peer{Name: name, Address: addressOf(name)})
		f.add(name, false)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("history:\n%s%s", &f.log, f.describe())
		}
		f.halt()
	})
	return f
}

// describe summarises the status of all nodes.
func (f *fleet) describe() (text string) {
	for _, s := range f.servers {
		text += "\n" + s.describe()
	}
	return text
}

// halt clears the network's faults and stops all nodes.
func (f *fleet) halt() {
	f.net.clearFaults()
	var all sync.WaitGroup
	for _, s := range f.servers {
		all.Go(s.halt)
	}
	all.Wait()
}

// add creates a server for an additional node. The caller starts it.
func (f *fleet) add(name string, replica bool) *server {
	s := &server{f: f, name: name, address: addressOf(name), replica: replica, dir: f.t.TempDir(), fs: inMemory(name)}
	f.servers = append(f.servers, s)
	return s
}

// server returns the server with the given name, and fails the test if there is none.
func (f *fleet) server(name string) *server {
	i := slices.IndexFunc(f.servers, func(s *server) bool { return s.name == name })
	if i < 0 {
		f.t.Fatalf("there is no %s", name)
	}
	return f.servers[i]
}

// The method leader waits for a node that leads and may propose, and returns that node. It ignores the named nodes.
func (f *fleet) leader(except ...string) *node {
	f.t.Helper()
	var leader *node
	testkit.Eventually(f.t, fmt.Sprintf("a leader other than %v", except), func() bool {
		for _, s := range f.servers {
			if n := s.node(); n != nil && !slices.Contains(except, s.name) && n.leadership.Leading() != nil {
				leader = n
				return true
			}
		}
		return false
	})
	return leader
}

// waitSettled waits until all running nodes follow the same leader, have applied its committed entries, and serve bounded reads.
// It returns the leader. Nodes whose lease exceeds MaxLeaseTimeout never serve bounded reads, so they need not meet that
// condition.
func (f *fleet) waitSettled() *node {
	f.t.Helper()
	var leader *node
	testkit.Eventually(f.t, "all nodes have caught up", func() bool {
		leader = f.leader()
		commit := leader.raft.CommitIndex()
		for _, s := range f.servers {
			s.mu.Lock()
			n, up := s.now, s.up
			s.mu.Unlock()
			if !up {
				continue
			}
			if n == nil || n.AppliedIndex() < commit {
				return false
			}

			stale := n.CheckStalenessWithinLimit() != nil && n.cfg.LeaseTimeout <= MaxLeaseTimeout
			if stale || n.leader() != leader.cfg.Name {
				return false
			}
		}
		return leader.leadership.Leading() != nil
	})
	return leader
}

// followers returns the names of all running nodes except the given leader.
func (f *fleet) followers(leader *node) (names []string) {
	for _, s := range f.servers {
		if s.node() != nil && s.name != leader.cfg.Name {
			names = append(names, s.name)
		}
	}
	return names
}

// prepare waits until all founders are voters, and then sets the registry's policy.
func (f *fleet) prepare() {
	f.t.Helper()
	// A founder that started late becomes a voter once it has caught up.
	testkit.Eventually(f.t, "the vote of every founder", func() bool {
		for _, p := range f.founders {
			if f.server(p.Name).node() == nil || f.leader().data.IsNonvoter(p.Name) {
				return false
			}
		}
		return true
	})
	testkit.Eventually(f.t, "a policy", func() bool {
		ctx, cancel := context.WithTimeout(f.t.Context(), 10*time.Second)
		defer cancel()
		return f.leader().prepare(ctx) == nil
	})
}

// The method write submits op through the named node until op is accepted. It retries while the registry is unavailable. Any
// other error fails the test.
func (f *fleet) write(name string, op *registry.Operation) {
	f.t.Helper()
	var last error
	defer func() {
		if last != nil {
			f.t.Logf("write through %s: %v", name, last)
		}
	}()
	testkit.Eventually(f.t, "a write through "+name, func() bool {
		n := f.server(name).node()
		if n == nil {
			return false
		}
		ctx, cancel := context.WithTimeout(f.t.Context(), 3*time.Second)
		defer cancel()
		_, last = n.Submit(ctx, op)
		if kind := registry.KindOf(last); last != nil && kind != registry.Unavailable {
			f.t.Fatalf("write through %s: %v", name, last)
		}
		return last == nil
	})
}

// createPassports creates the given number of passports through the named node.
func (f *fleet) createPassports(name string, count int) []*passport {
	f.t.Helper()
	made := make([]*passport, count)
	ops := make([]*registry.Operation, count)
	for i := range made {
		made[i], ops[i] = newPassport()
	}
	inParallel(8, count, func(i int) { f.write(name, ops[i]) })
	return made
}

// mustHavePassports waits until the named node has applied the newest operation of each passport.
func (f *fleet) mustHavePassports(name string, all ...*passport) {
	f.t.Helper()
	for _, p := range all {
		testkit.Eventually(f.t, fmt.Sprintf("%s has %s", name, p.id), func() bool {
			n := f.server(name).node()
			return n != nil && n.hasPassport(p)
		})
	}
}

// hasPassport reports whether n has applied the newest operation of p.
func (n *node) hasPassport(p *passport) (held bool) {
	n.use(func() {
		v, err := n.st.Record(p.id)
		held = err == nil && v.Head == p.head
	})
	return held
}

// mustAgree waits until the states of all nodes are equal, bit by bit.
func (f *fleet) mustAgree() {
	f.t.Helper()
	var report wire.CheckReport
	var err error
	defer func() {
		if err != nil || !report.Equal {
			f.t.Logf("check: %+v, %v", report, err)
		}
	}()
	testkit.Eventually(f.t, "all states are equal", func() bool {
		report, err = f.waitSettled().CompareStates(f.t.Context(), true)
		return err == nil && report.Equal
	})
}

// voters returns the sorted names of the voters in n's Raft configuration.
func (n *node) voters() (names []string) {
	for _, s := range n.members().Servers {
		if s.Suffrage == raft.Voter {
			names = append(names, string(s.ID))
		}
	}
	slices.Sort(names)
	return names
}

// makeLeader makes the named node the leader, waits until all nodes have caught up, and returns that node.
func (f *fleet) makeLeader(name string) *node {
	f.t.Helper()
	testkit.Eventually(f.t, name+" leads", func() bool {
		n := f.leader()
		if n.cfg.Name != name {
			_ = n.TransferLeadership(timeoutContext(f.t), name) // the transfer fails until the target node has caught up
		}
		return n.cfg.Name == name
	})
	return f.waitSettled()
}

// mustJoin adds p to the cluster through node n. Like an operator, it retries while the registry is unavailable.
func (n *node) mustJoin(t testing.TB, p peerrpc.Peer, replica bool) {
	t.Helper()
	testkit.Eventually(t, p.Name+" is a member", func() bool {
		err := n.AddMember(timeoutContext(t), p, replica)
		if err != nil && registry.KindOf(err) != registry.Unavailable {
			t.Fatalf("join %s: %v", p.Name, err)
		}
		return err == nil
	})
}

// mustAddReplica adds a replica to the cluster through node n, without waiting until the replica serves requests.
func (n *node) mustAddReplica(t testing.TB, name string) {
	t.Helper()
	testkit.Eventually(t, name+" is a member", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_ = n.AddMember(ctx, peerrpc.Peer{Name: name, Address: addressOf(name)}, true)
		return startup.IsMember(n.data.Members(), name)
	})
}

// mustRemove removes a member through node n. Like an operator, it retries while the registry is unavailable, or while n has no
// contact with a majority of the other members.
func (n *node) mustRemove(t testing.TB, name string) {
	t.Helper()
	tries := 0
	testkit.Eventually(t, name+" is no member", func() bool {
		tries++
		err := n.RemoveMember(timeoutContext(t), name)
		if tries > 1 && registry.KindOf(err) == registry.NotFound {
			return true // an earlier attempt removed the member
		}
		if kind := registry.KindOf(err); err != nil && kind != registry.Unavailable && kind != registry.Conflict {
			t.Fatalf("remove %s: %v", name, err)
		}
		return err == nil
	})
}

// tryWrite submits op once through the named node, and waits at most d.
func (f *fleet) tryWrite(name string, op *registry.Operation, d time.Duration) error {
	n := f.server(name).node()
	if n == nil {
		return errors.New("it does not run")
	}
	ctx, cancel := context.WithTimeout(f.t.Context(), d)
	defer cancel()
	_, err := n.Submit(ctx, op)
	return err
}

// timeoutContext returns a context that expires after a minute.
func timeoutContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// A write through any node reaches all three. After the leader crashes, the other two keep accepting writes, and the old leader
// catches up when it restarts.
func TestThreeNodesReplicateAndSurviveLeaderCrash(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		var all []*passport
		for _, s := range f.servers {
			all = append(all, f.createPassports(s.name, 5)...)
		}

		for _, s := range f.servers {
			f.mustHavePassports(s.name, all...)
		}
		f.mustAgree()

		leader := f.leader()
		name := leader.cfg.Name
		f.server(name).crash(vfs.CrashCloneCfg{})
		p, op := newPassport()
		f.write(f.leader(name).cfg.Name, op)
		f.server(name).start()
		f.mustHavePassports(name, append(all, p)...)
		f.mustAgree()
	})
}

// No acknowledged write is lost when all nodes repeatedly lose power at the same time.
func TestClusterSurvivesPowerFailure(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		var all []*passport
		for range 3 {
			all = append(all, f.createPassports("n1", 20)...)
			for _, s := range f.servers {
				s.crash(vfs.CrashCloneCfg{UnsyncedDataPercent: 30, RNG: rand.New(rand.NewPCG(1, 1))})
			}
			for _, s := range f.servers {
				s.start()
			}
			f.mustHavePassports("n2", all...)
		}
		f.mustAgree()
	})
}

// operatorMessages collects the event messages that nodes log for their operators.
type operatorMessages struct {
	mu  sync.Mutex
	all []string
}

func (s *operatorMessages) add(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, what)
}

// count returns the number of messages that contain all the given substrings.
func (s *operatorMessages) count(parts ...string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, what := range s.all {
		if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(what, part) }) {
			n++
		}
	}
	return n
}
