package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

// startWithStoppedFollower starts a cluster whose states are equal. It stops one follower, so that the test can
// change its data.
func startWithStoppedFollower(t *testing.T, change func(name string, c *Config)) (f *fleet, leader *node, stopped *server) {
	t.Helper()
	f = startCluster(t, 3, change)
	f.createPassports("n1", 10)
	f.mustAgree()
	leader = f.waitSettled()
	stopped = f.server(f.followers(leader)[0])
	stopped.halt()
	return f, leader, stopped
}

// checkUntilAllAnswer repeats CompareStates until every node has reported its hash.
func (f *fleet) checkUntilAllAnswer(full bool) (report wire.CheckReport) {
	f.t.Helper()
	testkit.Eventually(f.t, "all nodes answer a check", func() bool {
		var err error
		report, err = f.waitSettled().CompareStates(timeoutContext(f.t), full)
		return err == nil && !slices.ContainsFunc(report.Nodes, func(n wire.NodeCheck) bool { return n.Hash == "" })
	})
	return report
}

func TestCompareStatesFindsDivergedNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, leader, s := startWithStoppedFollower(t, nil)
		s.applyForeignEntry(leader)
		// The first of these writes gets the Raft index at which s applied a different entry, so s diverges from the others.
		f.createPassports(leader.cfg.Name, 3)
		s.start()
		f.waitSettled()
		report := f.checkUntilAllAnswer(false)
		if report.Equal || report.Full || len(report.Nodes) != 3 {
			t.Fatalf("got %+v, want three nodes of which one differs", report)
		}

		for _, n := range report.Nodes {
			if (n.Problem != "") != (n.Name == s.name) || n.Hash == "" {
				t.Errorf("got %+v, want a problem of %s only", n, s.name)
			}
		}
	})
}

// applyForeignEntry makes the state of a stopped node apply an entry that the leader never wrote.
func (s *server) applyForeignEntry(leader *node) {
	t := s.f.t
	t.Helper()
	stateDir, err := s.stateDir(s.dir, s.fs)
	if err != nil {
		t.Fatal(err)
	}

	o := smallState
	o.FS = s.fs
	st, err := state.Open(stateDir.ActiveStatePath(), o)
	if err != nil {
		t.Fatal(err)
	}

	index, term := st.AppliedIndexAndTerm()
	batch := state.Batch{Time: leader.clocks.Now(), Seed: [32]byte{1}, Commands: []state.Command{state.TickProposal().Command()}}
	_, op := newPassport()
	batch.Commands = append(batch.Commands, state.Command{Type: state.OperationCommand, Bytes: op.Bytes()})
	data, err := batch.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := st.ApplyBatch([]state.Entry{{Index: index + 1, Term: term, Data: data}}); err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
}

// Right after a leadership transfer, there may be no leader. CompareStates must then wait for the next one, instead of failing.
func TestCompareStatesWaitsForNextLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		network.timeout = time.Minute
		f := startClusterOn(t, 3, network, inMemory, func(_ string, c *Config) { c.LeaderWait = time.Minute })
		f.createPassports("n1", 3)

		for range 3 {
			leader := f.waitSettled()
			asked := f.server(f.followers(leader)[0]).node()
			testkit.Eventually(t, "leadership is handed over", func() bool { // a transfer may time out, so retry

				// The empty name lets the leader choose its successor.
				return f.leader().TransferLeadership(timeoutContext(t), "") == nil
			})
			for _, n := range []*node{leader, asked} {
				report, err := n.CompareStates(timeoutContext(t), false)
				if err != nil || !report.Equal {
					t.Errorf("check on %s after a transfer: got %+v, %v, want equal states", n.cfg.Name, report, err)
				}
			}
		}
	})
}

// A damaged row does not change the state's stored hash, so only a full check, which reads the rows, detects it.
func TestFullStateCheckFindsCorruptRow(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _, s := startWithStoppedFollower(t, nil)
		s.corruptRecord()
		s.start()
		f.waitSettled()
		if report := f.checkUntilAllAnswer(false); !report.Equal {
			t.Errorf("a check that is not full: got %+v, want equal states", report)
		}

		report := f.checkUntilAllAnswer(true)
		if report.Equal || !report.Full || len(report.Nodes) != 3 {
			t.Fatalf("got %+v, want three nodes of which one is damaged", report)
		}

		for _, n := range report.Nodes {
			if (n.Problem != "") != (n.Name == s.name) {
				t.Errorf("%s has the problem %q, want a problem only on %s", n.Name, n.Problem, s.name)
			}
			if strings.Contains(n.Problem, "differs") || n.Hash != report.Nodes[0].Hash {
				t.Errorf("%s: got %+v, want the common hash %s", n.Name, n, report.Nodes[0].Hash)
			}
		}
	})
}

// corruptRecord flips a bit of a record in the state of a stopped node.
func (s *server) corruptRecord() {
	s.f.t.Helper()
	stateDir, err := s.stateDir(s.dir, s.fs)
	if err != nil {
		s.f.t.Fatal(err)
	}

	db, err := pebble.Open(stateDir.ActiveStatePath(), &pebble.Options{FS: s.fs, DisableWAL: true, Logger: quietLogger{pebble.DefaultLogger}})
	if err != nil {
		s.f.t.Fatal(err)
	}

	// The keys of records begin with "r".
	rows, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte("r"), UpperBound: []byte("s")})
	if err != nil {
		s.f.t.Fatal(err)
	}
	if !rows.First() {
		s.f.t.Fatal("there are no records")
	}

	key := slices.Clone(rows.Key())
	value := slices.Clone(rows.Value())
	value[len(value)-1] ^= 1
	if err := errors.Join(rows.Close(), db.Set(key, value, pebble.NoSync), db.Flush(), db.Close()); err != nil {
		s.f.t.Fatal(err)
	}
}

// quietLogger drops Pebble's info messages.
type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}
