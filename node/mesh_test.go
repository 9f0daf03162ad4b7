package node

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// testAuthority is a test CA that writes the certificates it issues into a directory.
type testAuthority struct {
	t         *testing.T
	dir       string
	authority *peer.CertificateAuthority
}

func newTestAuthority(t *testing.T) testAuthority {
	t.Helper()
	authority, err := peer.NewCertificateAuthority("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return testAuthority{t, t.TempDir(), authority}
}

// The method issue creates a certificate for a node, and returns the paths of the files that the node needs.
func (h testAuthority) issue(name string) (cert, key, ca string) {
	h.t.Helper()
	trusted, _, err := h.authority.PEM()
	if err != nil {
		h.t.Fatal(err)
	}

	certPEM, keyPEM, err := h.authority.IssueCertificate(name, nil, time.Now(), time.Hour)
	if err != nil {
		h.t.Fatal(err)
	}

	file := func(kind string, data []byte) string {
		path := filepath.Join(h.dir, name+"-"+kind)
		if err := os.WriteFile(path, data, 0o600); err != nil {
			h.t.Fatal(err)
		}
		return path
	}
	return file("cert", certPEM), file("key", keyPEM), file("ca", trusted)
}

// openPeers opens the peer ports of two nodes, each with its own certificate.
func openPeers(t *testing.T) (a, b *peer.Mesh) {
	t.Helper()
	h := newTestAuthority(t)
	open := func(name string) *peer.Mesh {
		c := peer.Config{Name: name, Listen: "127.0.0.1:0", HandshakeTimeout: waitTimeout, DialTimeout: waitTimeout}
		c.Cert, c.Key, c.CA = h.issue(name)
		m, err := peer.Open(c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close() })
		return m
	}
	return open("a"), open("b")
}

// The "connect" helper links two nodes, so that node a can call node b. The handler "answer" serves the calls that b receives.
func connect(t *testing.T, answer peerrpc.Handler) (a, b peerrpc.Links) {
	t.Helper()
	pa, pb := openPeers(t)
	address := func(name string) (string, bool) { return pb.Addr(), name == "b" }
	var err error
	if b, err = (&mesh{peer: pb, log: slog.New(slog.DiscardHandler)}).Connect(address, answer); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	if a, err = (&mesh{peer: pa, log: slog.New(slog.DiscardHandler)}).Connect(address, answer); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a, b
}

// Forwarded writes that wait at the leader leave connections free for other calls. Otherwise a follower under load
// would lose contact with its leader, and stop serving reads.
func TestForwardedWritesDoNotStarveOtherCalls(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	var waiting atomic.Int64
	a, _ := connect(t, func(_ context.Context, _, method string, _ []byte) ([]byte, error) {
		if method == peerrpc.MethodSubmit {
			waiting.Add(1)
			<-gate
		}
		return []byte(method), nil
	})

	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		close(gate)
		writers.Wait()
	})

	// Send twice as many writes as the write client has connections. All block at node b.
	for range 2 * peer.CallsPerNode {
		writers.Go(func() { _, _ = a.Call(ctx, "b", peerrpc.MethodSubmit, nil) })
	}
	testkit.Eventually(t, "writes hold all their connections", func() bool { return waiting.Load() >= peer.CallsPerNode })

	for range 3 {
		for _, method := range []string{"follow", "read-index", "confirm", "membership"} {
			ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
			reply, err := a.Call(ctx, "b", method, nil)
			cancel()
			if err != nil || string(reply) != method {
				t.Fatalf("%s while %d writes wait: got %q, %v, want the method's name", method, waiting.Load(), reply, err)
			}
		}
	}
}

// Close returns only after the running calls have ended. Those calls use the cluster and the state, which the node closes next.
func TestClosingPeerLinksWaitsForRunningCalls(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	begun := make(chan struct{})
	var answered atomic.Bool
	a, b := connect(t, func(context.Context, string, string, []byte) ([]byte, error) {
		close(begun)
		<-gate
		answered.Store(true)
		return nil, nil
	})

	var caller sync.WaitGroup
	caller.Go(func() { _, _ = a.Call(t.Context(), "b", "follow", nil) })
	<-begun
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		if err := b.Close(); err != nil {
			t.Error(err)
		}
		if !answered.Load() {
			t.Error("the links are closed, and a call is still being answered")
		}
	}()
	caller.Wait() // Close has ended the connection
	select {
	case <-closed: // Close returned too early; the goroutine above reports that
	case <-time.After(100 * time.Millisecond): // no event signals that Close is blocked, so wait a little
	}
	close(gate)
	<-closed
}

// Raft must wait for a peer's response before it sends that peer another message. With Raft's default pipelining, one rejected
// message could stop replication permanently (TestRejectedAppendDoesNotStallReplication in node/cluster).
func TestRaftSendsOneMessageAtATime(t *testing.T) {
	t.Parallel()
	a, _ := connect(t, func(context.Context, string, string, []byte) ([]byte, error) { return nil, nil })
	trans, err := a.Transport()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if closer, ok := trans.(io.Closer); ok {
			_ = closer.Close()
		}
	})
	if _, err := trans.AppendEntriesPipeline("b", ""); !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		t.Errorf("a pipeline to another node: got %v, want %v", err, raft.ErrPipelineReplicationNotSupported)
	}
}

// The filter that GuardRaft installs receives the name in the sender's certificate, not the name in the Raft message. The filter
// also applies to connections that are already open.
func TestRaftConnectionFromRemovedMemberIsClosed(t *testing.T) {
	t.Parallel()
	a, b := connect(t, func(context.Context, string, string, []byte) ([]byte, error) { return nil, nil })
	var removed atomic.Bool
	b.(peerrpc.RaftConnFilter).GuardRaft(func(from string) bool { return from == "a" && !removed.Load() })

	open := func(links peerrpc.Links) raft.Transport {
		trans, err := links.Transport()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = trans.(io.Closer).Close() })
		return trans
	}
	sender := open(a)
	open(b).SetHeartbeatHandler(func(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil) })
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ID: []byte("c"), Addr: []byte("c")}, Term: 1}

	if err := sender.AppendEntries("b", "", heartbeat, new(raft.AppendEntriesResponse)); err != nil {
		t.Fatalf("heartbeat of a member: %v", err)
	}

	removed.Store(true)
	for _, connection := range []string{"the open", "a new"} {
		if err := sender.AppendEntries("b", "", heartbeat, new(raft.AppendEntriesResponse)); err == nil {
			t.Errorf("the heartbeat of a removed node was answered on %s connection", connection)
		}
	}
}

// If a certificate does not match its key, the error's kind must be Unavailable. systemd would not restart the node after an
// error of kind Invalid.
func TestMismatchedKeyPairIsTemporaryStartupError(t *testing.T) {
	t.Parallel()
	c := newcomerConfig(t)
	_, c.NodeKey, _ = newTestAuthority(t).issue(c.Name)

	_, err := openNode(t, c)
	if !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), pemfile.ErrKeyMismatch.Error()) {
		t.Errorf("new key with the old certificate: got %v, want the kind %v and the text %q", err, registry.Unavailable, pemfile.ErrKeyMismatch)
	}
}
