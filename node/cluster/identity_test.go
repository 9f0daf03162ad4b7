package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// copyDir copies the directory of a stopped node.
func (s *server) copyDir() string {
	s.f.t.Helper()
	to := filepath.Join(s.f.t.TempDir(), "copy")
	if err := os.CopyFS(to, os.DirFS(s.dir)); err != nil {
		s.f.t.Fatal(err)
	}
	return to
}

// moveTo changes the data directory of a stopped server.
func (s *server) moveTo(dir string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dir = dir
}

// mustRefuseToStart starts the node, and requires it to fail with an Invalid error that contains all the given strings.
func (s *server) mustRefuseToStart(why ...string) {
	s.f.t.Helper()
	s.start()
	testkit.Eventually(s.f.t, s.name+" refuses to start", func() bool { return s.err() != nil })
	err := s.err()
	for _, w := range why {
		if !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), w) {
			s.f.t.Errorf("%s: got %v, want an invalid start that names %q", s.name, err, w)
		}
	}
	s.halt()
}

// A node refuses to start on another node's data. If it voted based on that data, it could elect a leader that lacks acknowledged
// entries.
func TestStartupRejectsAnotherNodesDataDir(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		f.waitSettled()
		n1 := f.server("n1")
		n2 := f.server("n2")
		n3 := f.server("n3")
		n1.halt()
		all := f.createPassports("n2", 3)
		n2.halt()
		n3.halt()

		// n3 gets a copy of n1's data.
		own, copied := n3.dir, n1.copyDir()
		n3.moveTo(copied)
		n3.mustRefuseToStart("the data of node n1", "this node is n3")

		// n1 and n2 get each other's data.
		first, second := n1.dir, n2.dir
		n1.moveTo(second)
		n2.moveTo(first)
		n1.mustRefuseToStart("the data of node n2", "this node is n1")
		n2.mustRefuseToStart("the data of node n1", "this node is n2")

		// With their own data, all three start.
		n1.moveTo(first)
		n2.moveTo(second)
		n3.moveTo(own)
		for _, s := range f.servers {
			s.start()
		}
		f.mustHavePassports("n1", all...)
		f.mustAgree()
	})
}

// A node whose machine was rolled back to an older image must be readmitted before it votes. Otherwise it would vote as if it had
// never acknowledged the entries that it lost. Its peers detect the rollback because they record its progress.
func TestRolledBackNodeIsReadmitted(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		f.waitSettled()
		n1 := f.server("n1")
		n1.halt()
		older := n1.copyDir()
		n1.start()
		f.waitSettled()
		all := f.createPassports("n1", 5)
		f.mustHavePassports("n1", all...)
		f.mustKnowProgressOf("n2", "n1")

		since := n1.node().data.OwnHighWaterMark().Generation // the term in which n1 was admitted
		n1.halt()

		n1.moveTo(older)
		n1.start()
		f.mustHavePassports("n1", all...)
		testkit.Eventually(t, "n1 votes again", func() bool {
			return !f.leader().data.IsNonvoter("n1") && f.server("n1").node() != nil
		})
		f.mustAgree()
		if now := f.server("n1").node().data.OwnHighWaterMark().Generation; now <= since {
			t.Errorf("n1 was admitted in term %d, want a new admission after term %d", now, since)
		}
	})
}

// If two of three nodes are rolled back, they must not elect a leader. That leader would overwrite entries that all three nodes
// have acknowledged.
func TestTwoRolledBackNodesElectNoLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		f.waitSettled()
		n1 := f.server("n1")
		n2 := f.server("n2")
		n3 := f.server("n3")
		older := map[*server]string{}
		for _, s := range f.servers {
			s.halt()
			older[s] = s.copyDir()
		}

		for _, s := range f.servers {
			s.start()
		}
		f.waitSettled()
		all := f.createPassports("n3", 5)
		f.mustHavePassports("n3", all...)
		f.mustKnowProgressOf("n3", "n1")
		f.mustKnowProgressOf("n3", "n2")

		// Roll n1 and n2 back to their copies from before these writes.
		for _, s := range f.servers {
			s.halt()
		}
		n1.moveTo(older[n1])
		n2.moveTo(older[n2])
		f.net.holdRaft("n3", "*") // n3 cannot be elected
		f.net.holdRaft("*", "n3")
		n3.start()
		testkit.Eventually(t, "n3 answers", func() bool { // without n3, the rollback would go unnoticed
			f.net.mu.Lock()
			defer f.net.mu.Unlock()
			return f.net.nodes["n3"] != nil
		})

		n1.start()
		n2.start()
		for _, s := range []*server{n1, n2} {
			testkit.Eventually(t, s.name+" says why it waits", func() bool {
				s.mu.Lock()
				defer s.mu.Unlock()
				return strings.Contains(s.waiting, `too many voters have no data or an older copy (n1, n2): see "Quorum loss"`)
			})
		}

		// As an operator would, recover the node with the newest data. The other two nodes have lost entries, so they do not
		// count as a running majority that would block the recovery.
		n3.halt()
		n3.recover()
		f.mustHavePassports("n3", all...)
	})
}

// mustKnowProgressOf waits until the first named node has recorded the second node's current high-water mark.
func (f *fleet) mustKnowProgressOf(name, other string) {
	f.t.Helper()
	testkit.Eventually(f.t, name+" knows how far "+other+" is", func() bool {
		n := f.server(name).node()
		o := f.server(other).node()
		return n != nil && o != nil && !n.data.HighWaterMarks.Get(other).Before(o.data.OwnHighWaterMark())
	})
}

// A node refuses to start on the data of a node with the same name in another registry.
func TestStartupRejectsAnotherRegistrysDataDir(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		g := startClusterOn(t, 3, newNet(), nil, nil)
		f.waitSettled()
		g.waitSettled()
		all := f.createPassports("n1", 3)
		n1, other := f.server("n1"), g.server("n1")
		n1.halt()
		other.halt()
		own := n1.dir
		n1.moveTo(other.copyDir())
		n1.mustRefuseToStart("those of n2 and n3 are of another")

		n1.moveTo(own)
		n1.start()
		f.mustHavePassports("n1", all...)
		f.mustAgree()
	})
}

// A data directory from an earlier release has no identity stamp. The first start stamps the directory with this node's name. No
// other node can use the directory after that.
func TestLegacyDataDirIsStampedWithNodeName(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "raft"), 0o700); err != nil {
			t.Fatal(err)
		}

		// Write a Raft log in term 5, as an earlier release did. The helper open() names the node "a" by default.
		path := filepath.Join(dir, "raft", raftlog.FileName)
		old, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{NoFreelistSync: true}})
		if err != nil {
			t.Fatal(err)
		}

		members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}
		err = errors.Join(old.SetUint64(raftlog.CurrentTermStoreKey, 5),
			old.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)}), old.Close())
		if err != nil {
			t.Fatal(err)
		}

		n, err := open(t.Context(), dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		if since := n.data.OwnHighWaterMark().Generation; since != 5 {
			t.Errorf("the stamp has the term %d, want 5", since)
		}
		if err := n.close(); err != nil {
			t.Fatal(err)
		}
		if _, err := open(t.Context(), dir, func(c *Config) { c.Name = "b" }); !errors.Is(err, registry.Invalid) {
			t.Errorf("the same data for another node: got %v, want them to be refused", err)
		}
	})
}

// After all nodes were shut down, two of them restart without waiting to hear from the third.
func TestMajorityRestartsWithoutWaitingForLastNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		all := f.createPassports("n2", 3)
		f.mustHavePassports("n1", all...)
		for _, s := range f.servers {
			s.halt()
		}
		f.server("n1").start()
		f.server("n2").start()
		p, op := newPassport()
		f.write("n1", op)
		f.mustHavePassports("n2", append(all, p)...)
	})
}
