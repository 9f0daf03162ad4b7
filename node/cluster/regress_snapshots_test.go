package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// stalledSender makes the first node that sends a snapshot stall partway through.
type stalledSender struct {
	after   int64         // bytes to send before stalling
	begun   atomic.Bool   // a sender has already stalled
	reached chan struct{} // closed when the sender stalls
	sender  string        // name of the stalled node; valid once the sender has stalled
	giveUp  chan struct{} // closed to make the stalled send fail

	// If this hook is set, the first snapshot is not sent until the hook returns true. From the start of that wait until the end
	// of the term, the sender's AppendEntries requests to the receiver are dropped.
	ready func(receiver string) bool
}

// Read blocks the first sender until giveUp is closed.
func (t *stallTransport) Read([]byte) (int, error) {
	s := t.stall
	if s.begun.Swap(true) {
		return 0, io.EOF
	}
	s.sender = t.links.name
	close(s.reached)
	<-s.giveUp
	return 0, errors.New("the sender stood still")
}

// startWithStalledSender starts three nodes. The first snapshot that any of them sends stalls after the given number of bytes.
func startWithStalledSender(t *testing.T, after int64) (*fleet, *stalledSender) {
	t.Helper()
	stall := &stalledSender{after: after, reached: make(chan struct{}), giveUp: make(chan struct{})}
	network := newNet()
	f := startClusterOn(t, 3, network, inMemory, func(name string, c *Config) {
		c.Net = stallNet{network.of(name, addressOf(name)), stall}
	})
	t.Cleanup(func() { close(stall.giveUp) })
	return f, stall
}

// stallNet wraps a Network so that the first snapshot sent over it stalls.
type stallNet struct {
	peerrpc.Network
	stall *stalledSender
}

func (n stallNet) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	l, err := n.Network.Connect(address, answer)
	if err != nil {
		return nil, err
	}
	return &stallLinks{l.(*memLinks), n.stall}, nil
}

type stallLinks struct {
	*memLinks
	stall *stalledSender
}

func (l *stallLinks) Transport() (raft.Transport, error) {
	trans, err := l.memLinks.Transport()
	if err != nil {
		return nil, err
	}
	return &stallTransport{memTransport: trans.(*memTransport), stall: l.stall}, nil
}

// Interrupt implements peerrpc.RaftReceiveInterrupter.
func (l *memLinks) Interrupt() {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	for p := range l.net.pipes {
		if p.to == l.name && !p.answers {
			p.reset()
		}
	}
}

type stallTransport struct {
	*memTransport
	stall *stalledSender
	muted atomic.Value // holds the followerInTerm to which no AppendEntries requests are delivered
}

type followerInTerm struct {
	id   raft.ServerID
	term uint64
}

func (t *stallTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if t.muted.Load() == (followerInTerm{id, q.Term}) {
		return errors.New("the message was lost")
	}
	return t.memTransport.AppendEntries(id, target, q, a)
}

func (t *stallTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, q *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse, data io.Reader) error {
	if q.Size <= t.stall.after {
		return fmt.Errorf("a state of %d bytes: expected more than %d, for a part of them to be sent", q.Size, t.stall.after)
	}
	if t.stall.ready != nil && !t.stall.begun.Load() {
		t.muted.Store(followerInTerm{id, q.Term})
		ready := testkit.ConditionAsErrorFunc("the receiver", func() bool { return t.stall.ready(string(id)) })
		if err := testkit.PollUntilOK(context.Background(), testkit.WaitTimeout, ready); err != nil {
			return err
		}
	}

	data = struct{ io.Reader }{data} // hide the WriteTo method, which would restart from the first byte
	first := io.LimitReader(data, t.stall.after)
	return t.memTransport.InstallSnapshot(id, target, q, a, io.MultiReader(first, t, data))
}

// largeRecord is the minimum number of bytes that each operation from largeCreates adds to the state.
const largeRecord = 800

// largeCreates returns operations that create passports with ten keys each, enough to grow the state beyond partialSnapshotBytes.
var largeCreates = sync.OnceValue(func() (ops []*registry.Operation) {
	for range 2 + partialSnapshotBytes/largeRecord {
		p := &passport{key: testkit.Key()}
		r := p.record("first")
		for len(r.Keys) < 10 {
			r.Keys = append(r.Keys, registry.Key{ID: fmt.Sprintf("k%d", len(r.Keys)), Key: p.spare(), Use: []registry.Use{registry.UseAuth}})
		}
		ops = append(ops, p.sign(registry.Content{Act: registry.Create, Country: "zz", Record: r}))
	}
	return ops
})

// makeLaggingFollower makes a follower fall so far behind that it needs a snapshot of at least the given number of bytes.
func (f *fleet) makeLaggingFollower(leader *node, bytes int) *server {
	f.t.Helper()
	s := f.server(f.followers(leader)[0])
	s.halt()
	ops := largeCreates()[:1+bytes/largeRecord]
	inParallel(8, len(ops), func(i int) { f.write(leader.cfg.Name, ops[i]) })
	f.cutLogs()
	s.start()
	return s
}

// waitForStall waits until the sender has stalled, and the receiver has read everything sent so far.
func (f *fleet) waitForStall(stall *stalledSender, to string) {
	f.t.Helper()
	select {
	case <-stall.reached:
	case <-time.After(90 * time.Second):
		f.t.Fatal("no state was sent, or too small a one")
	}
	testkit.Eventually(f.t, "what was sent comes", func() bool { return !f.net.hasUnreadRequest(stall.sender, to) })
}

// hasUnreadRequest reports whether a Raft request from one node to another has not been read yet.
func (n *memNet) hasUnreadRequest(from, to string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for p := range n.pipes {
		if p.from == from && p.to == to && !p.answers && p.size > 0 {
			return true
		}
	}
	return false
}

// mustHalt stops a node, and fails the test if that takes too long.
func (s *server) mustHalt(doing string) {
	s.f.t.Helper()
	halted := make(chan struct{})
	go func() {
		s.halt()
		close(halted)
	}()
	select {
	case <-halted:
	case <-time.After(90 * time.Second):
		s.f.t.Fatalf("a node that %s cannot be stopped", doing)
	}
}

// partialSnapshotBytes is how much of a snapshot must be sent before any of it reaches the network. Raft buffers 256 KiB before
// it writes.
const partialSnapshotBytes = 257 << 10

// A node stops waiting for a snapshot whose sender has stalled, so that a new leader can be elected. Raft receives a snapshot in
// its main loop, and cannot vote meanwhile. The test also covers a receiver that is a candidate when the snapshot arrives.
func TestLeaderIsReplacedIfItsSnapshotStalls(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name      string
		after     int64
		candidate bool
	}{{"before the first byte", 0, false}, {"within the snapshot", partialSnapshotBytes, false}, {"to a candidate", partialSnapshotBytes, true}} {
		runInBubble(t, tt.name, func(t *testing.T) {
			f, stall := startWithStalledSender(t, tt.after)
			if tt.candidate {
				stall.ready = func(receiver string) bool {
					n := f.server(receiver).node()
					return n != nil && n.raft.State() == raft.Candidate
				}
			}

			receiver := f.makeLaggingFollower(f.waitAllUp(), int(tt.after)+1)
			f.waitForStall(stall, receiver.name)
			f.net.isolate(stall.sender)
			isolated := time.Now()
			testkit.Eventually(t, "the receiver stops waiting", func() bool {
				n := receiver.node()
				return n == nil || !n.machine.IsWaitingForSnapshotData()
			})
			if took, limit := time.Since(isolated), 8*defaults.ElectionTimeout; took > limit {
				t.Errorf("the receiver could not vote for %v, want at most %v", took, limit)
			}

			other := f.leader(stall.sender).cfg.Name
			_, op := newPassport()
			f.write(other, op)
		})
	}
}

// Raft rejects a snapshot from an earlier term, but still drains the stream in its main loop. If the sender stalls, the receiver
// must nevertheless keep applying new writes.
func TestDeposedLeaderCannotBlockSnapshotReceiver(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, stall := startWithStalledSender(t, partialSnapshotBytes)
		names := f.followers(f.waitAllUp())
		from, to := names[0], names[1]
		state := &raft.InstallSnapshotRequest{Term: f.server(to).node().raft.CurrentTerm() - 1, Size: 2 * partialSnapshotBytes,
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(addressOf(from))}}
		sender := f.server(from).node().transport.Transport
		go func() {
			_ = sender.InstallSnapshot(raft.ServerID(to), raft.ServerAddress(addressOf(to)), state, new(raft.InstallSnapshotResponse),
				bytes.NewReader(make([]byte, state.Size)))
		}()
		f.waitForStall(stall, to)
		f.mustHavePassports(to, f.createPassports(from, 1)...)
	})
}

func TestNodeCanShutDownWhileReceivingSnapshot(t *testing.T) {
	t.Parallel()
	for _, after := range []int64{0, partialSnapshotBytes} {
		runInBubble(t, fmt.Sprint("after ", after, " bytes"), func(t *testing.T) {
			f, stall := startWithStalledSender(t, after)
			leader := f.waitAllUp()
			receiver := f.makeLaggingFollower(leader, int(after)+1)
			f.waitForStall(stall, receiver.name)
			receiver.mustHalt("receives a state")
		})
	}
}

func TestNodeCanShutDownWhileSendingSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		network.timeout = 10 * time.Minute
		network.onRPC = func(from, to, rpc string) error {
			if rpc == "InstallSnapshot" {
				network.holdRaft(from, to)
			}
			return nil
		}

		f := startClusterOn(t, 3, network, inMemory, nil)
		leader := f.waitAllUp()
		name := leader.cfg.Name
		receiver := f.makeLaggingFollower(leader, 0).name
		testkit.Eventually(t, "the snapshot is being sent", func() bool { return network.hasUnreadRequest(name, receiver) })
		f.server(name).mustHalt("sends its state")
	})
}
