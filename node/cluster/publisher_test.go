package cluster

import (
	"bytes"
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/jws"
)

// keyModule is a fake hardware security module for the checkpoint key. It records what it signs, and can be switched off.
type keyModule struct {
	jws.Signer
	signed operatorMessages
	off    atomic.Bool
}

func (m *keyModule) Sign(text []byte) ([]byte, error) {
	if m.off.Load() {
		return nil, errors.New("the module is off")
	}
	m.signed.add(string(text))
	return m.Signer.Sign(text)
}

// configure makes a node use m as its checkpoint key.
func (m *keyModule) configure(_ string, c *Config) {
	c.LogSigner = &logsigner.Signer{Host: "registry.example", Key: m, GuardPath: filepath.Join(c.Dir, "signed")}
}

// mustPublish waits until all running nodes have published the same checkpoint, and that checkpoint covers the registry's whole
// log.
func (f *fleet) mustPublish() (p *state.Publication) {
	f.t.Helper()
	testkit.Eventually(f.t, "all nodes have published the journal", func() bool {
		st := f.waitSettled().st
		p = st.Log().CurrentPublication()
		return p != nil && uint64(p.Size) == st.NextLogPosition() && !slices.ContainsFunc(f.servers, func(s *server) bool {
			n := s.node()
			return n != nil && (n.st.Log().CurrentPublication() == nil || n.st.Log().CurrentPublication().Note != p.Note)
		})
	})
	return p
}

// The origin is the name of the log in its checkpoints. A new leader keeps the origin. A restored registry may have lost entries,
// so it must sign under a new origin: the old one with a suffix.
func TestRestoredRegistrySignsUnderNewOrigin(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := &keyModule{Signer: testkit.Key()}
		f := startCluster(t, 3, m.configure)
		old := f.mustPublish()
		data := f.backup()
		if h, err := archive.Verify(bytes.NewReader(data)); err != nil || !strings.HasPrefix(h.Published, old.Origin+"\n") {
			t.Errorf("the archive has the checkpoint %q (%v), want one of the origin %s", h.Published, err, old.Origin)
		}

		f.server(f.leader().cfg.Name).halt() // the remaining two nodes keep publishing
		f.createPassports(f.leader().cfg.Name, 3)
		if newer := f.mustPublish(); newer.Origin != old.Origin || newer.Size <= old.Size {
			t.Fatalf("want the next leader to extend the log under the same origin, got:\n%s", newer.Note)
		}

		// Restore the backup to a new cluster. Use the same key, but a new keyModule that has not signed anything yet.
		m = &keyModule{Signer: m.Signer}
		g := newFleet(t, 3, newNet(), m.configure)
		for _, s := range g.servers {
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
			s.start()
		}

		g.createPassports("n1", 3)
		if p := g.mustPublish(); !strings.HasPrefix(p.Origin, old.Origin+"/") || m.signed.count(old.Origin+"\n") > 0 {
			t.Errorf("the restored registry has signed under the old origin; now it publishes %s", p.Note)
		}
	})
}

// While the checkpoint key is unusable, the node still accepts writes, and warns the operator. It publishes the writes once the
// key works again.
func TestWritesContinueWhileSigningFails(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var messages operatorMessages
		m := &keyModule{Signer: testkit.Key()}
		m.off.Store(true)
		n := start(t, t.TempDir(), func(c *Config) {
			m.configure("", c)
			c.onEvent = messages.add
		})
		testkit.Eventually(t, "the operator is told", func() bool { return messages.count("not published", "the module is off") > 0 })

		_, op := newPassport()
		position := n.mustSubmit(t, op).Position
		n.waitIdle(t)
		m.off.Store(false)
		testkit.Eventually(t, "the operator is told of the end", func() bool { return messages.count("published again") > 0 })
		if p := n.st.Log().CurrentPublication(); uint64(p.Size) <= position {
			t.Errorf("the published size is %d, want more than %d", p.Size, position)
		}

		// After a restart with a wrong key, the node still accepts writes, but signs nothing.
		other := &keyModule{Signer: testkit.Key()}
		n = n.restart(t, func(c *Config) {
			other.configure("", c)
			c.onEvent = messages.add
		})

		_, op = newPassport()
		n.mustSubmit(t, op)
		testkit.Eventually(t, "the operator is told of the wrong key", func() bool { return messages.count("would sign as") > 0 })
		if other.signed.count() > 0 {
			t.Error("another key has signed, which no policy allows")
		}
	})
}

// bitFlipFSM simulates memory corruption by flipping a bit in the random seed of each batch that contains an operation. The log's
// leaves depend on that seed, so this node's leaves then differ from those of the other nodes.
type bitFlipFSM struct{ raft.BatchingFSM }

func (m bitFlipFSM) ApplyBatch(logs []*raft.Log) []any {
	logs = slices.Clone(logs)
	for i, l := range logs {
		b, err := state.DecodeBatch(l.Data)
		if err == nil && slices.ContainsFunc(b.Commands, func(c state.Command) bool { return c.Type == state.OperationCommand }) {
			b.Seed[0] ^= 1
			logs[i] = new(*l)
			logs[i].Data, _ = b.Encode()
		}
	}
	return m.BatchingFSM.ApplyBatch(logs)
}

// A wrong root hash is never signed. A leader with a wrong root exits when it compares its root with its followers' roots. A
// follower with a wrong root exits when it receives the leader's checkpoint.
func TestNodeWithWrongRootHashExits(t *testing.T) {
	t.Parallel()
	for _, leader := range []string{"n1", "n2"} {
		runInBubble(t, leader+" leads", func(t *testing.T) {
			m := &keyModule{Signer: testkit.Key()}
			f := startCluster(t, 3, func(name string, c *Config) {
				m.configure(name, c)
				c.CompareEvery = time.Hour
				if name == "n1" {
					c.StartRaft = func(rc *raft.Config, fsm raft.FSM, l raft.LogStore, s raft.StableStore, n raft.SnapshotStore, t raft.Transport) (*raft.Raft, error) {
						return StartRaft(rc, bitFlipFSM{fsm.(raft.BatchingFSM)}, l, s, n, t)
					}
				}
			})

			f.makeLeader(leader)
			f.createPassports("n3", 1)
			n1 := f.server("n1")
			testkit.Eventually(t, "n1 exits", func() bool { return n1.err() != nil })

			root := regexp.MustCompile(`has the root hash (\S+) at size .*` + state.RootMismatchAdvice).FindStringSubmatch(n1.err().Error())
			if root == nil || m.signed.count(root[1]) > 0 {
				t.Errorf("n1 exited with %q, want a root that was never signed, and what to do", n1.err())
			}
			n1.halt()
			f.mustPublish()
		})
	}
}

func TestFollowerWithoutCheckpointKeyWarns(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var messages operatorMessages
		m := &keyModule{Signer: testkit.Key()}
		f := startCluster(t, 3, func(name string, c *Config) {
			c.onEvent = messages.add
			if name != "n3" {
				m.configure(name, c)
			}
		})
		testkit.Eventually(t, "n3 warns", func() bool {
			f.makeLeader("n1")
			return messages.count("n3 is impaired", "no checkpoint-key") > 0
		})
		if messages.count("would sign as") > 0 {
			t.Error("a node with the right key warns")
		}
	})
}
