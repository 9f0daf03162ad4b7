package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
)

// raftTarget returns the address at which Raft dials m, in the form NAME=HOST:PORT.
func raftTarget(m *Mesh) raft.ServerAddress {
	return raft.ServerAddress(RaftAddress(m.config.Name, m.Addr()))
}

// echo runs an echo server on l.
func echo(t *testing.T, l net.Listener) {
	t.Helper()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			}()
		}
	}()
}

// ping fails the test unless conn is a working connection to an echo server.
func ping(t *testing.T, conn net.Conn) {
	t.Helper()
	if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Write([]byte("ping")); err != nil {
		t.Fatal(err)
	}
	var b [4]byte
	if _, err := io.ReadFull(conn, b[:]); err != nil || string(b[:]) != "ping" {
		t.Fatalf("got %q, %v, want the echo of ping", b, err)
	}
}

func transport(m *Mesh) *raft.NetworkTransport {
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: m.OpenRaftStreamLayer(), MaxPool: 2, Timeout: 10 * time.Second, Logger: hclog.NewNullLogger(),
	})
}

// Two hashicorp/raft transports exchange requests over the mesh, even after one of them is replaced.
func TestRaftTransportsExchangeRequestsOverMesh(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m1 := open(t, ca.issue(t, "n1"))
		m2 := open(t, ca.issue(t, "n2"))
		t2 := transport(m2)
		defer t2.Close()

		for round := range 2 {
			t1 := transport(m1)
			if got := t1.LocalAddr(); got != raftTarget(m1) {
				t.Errorf("local address %q, want %q", got, raftTarget(m1))
			}

			// The term in a reply identifies the node that sent it.
			grantVotes(t, t1, 7)
			grantVotes(t, t2, 8)
			var vote raft.RequestVoteResponse
			if err := t1.RequestVote("n2", raftTarget(m2), &raft.RequestVoteRequest{Term: 3}, &vote); err != nil || vote.Term != 8 {
				t.Fatalf("round %d: n2 answered with term %d, %v, want 8", round, vote.Term, err)
			}

			t2.CloseStreams() // drop the pooled connections that n1 has closed
			if err := t2.RequestVote("n1", raftTarget(m1), &raft.RequestVoteRequest{Term: 3}, &vote); err != nil || vote.Term != 7 {
				t.Fatalf("round %d: n1 answered with term %d, %v, want 7", round, vote.Term, err)
			}
			t1.Close()
			testkit.Eventually(t, "no connection of n1 after its Raft closed", func() bool {
				return m1.connCount() == 0 && m2.connsOfKind(kindRaft) == 0
			})
		}

		// While n1 has no Raft transport, an incoming connection waits for the next transport.
		t2.CloseStreams()
		connected := make(chan error, 1)
		go func() {
			pipeline, err := t2.AppendEntriesPipeline("n1", raftTarget(m1))
			if err == nil {
				pipeline.Close()
			}
			connected <- err
		}()
		testkit.Eventually(t, "a connection of n2 waits", func() bool { return m1.connsOfKind(kindNew) == 1 })

		t1 := transport(m1)
		if err := <-connected; err != nil {
			t.Errorf("connection made between two transports: got %v, want it accepted", err)
		}

		// If no new transport is opened, the connection is rejected.
		t1.Close()

		t2.CloseStreams()
		_, err := t2.AppendEntriesPipeline("n1", raftTarget(m1))
		expectRefusal(t, err, "n1", cause.NotAccepting)
	})
}

// grantVotes grants every vote request on tr with the given term, until the test ends.
func grantVotes(t *testing.T, tr *raft.NetworkTransport, term uint64) {
	t.Helper()
	done := make(chan struct{})
	t.Cleanup(func() { close(done) })
	go func() {
		for {
			select {
			case rpc := <-tr.Consumer():
				rpc.Respond(&raft.RequestVoteResponse{Term: term, Granted: true}, nil)
			case <-done:
				return
			}
		}
	}()
}

type peerKey struct{}

// serveCalls runs an HTTP server whose response names the caller. A request for /wait gets no response, and ends when the caller
// gives up.
func serveCalls(t *testing.T, m *Mesh) *http.Server {
	t.Helper()
	s := &http.Server{
		ReadHeaderTimeout: 10 * time.Second,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, peerKey{}, RemoteNodeName(c))
		},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/wait" {
				<-r.Context().Done()
				// Abort the handler. If it returned normally, its empty response could reach the caller before the connection
				// closes.
				panic(http.ErrAbortHandler)
			}
			fmt.Fprintf(w, "%s hears %s by %s", m.config.Name, r.Context().Value(peerKey{}), r.Proto)
		}),
	}

	l := m.OpenRPCListener()
	go s.Serve(l)
	t.Cleanup(func() { s.Close() })
	return s
}

// The helper caller returns an HTTP client with which m calls the other meshes by name.
func caller(m *Mesh, others ...*Mesh) *http.Client {
	return &http.Client{Transport: m.RoundTripper(func(name string) (string, bool) {
		for _, other := range others {
			if other.config.Name == name {
				return other.Addr(), true
			}
		}
		return "", false
	})}
}

func call(ctx context.Context, c *http.Client, url string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	response, err := c.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	return string(b), err
}

// Nodes call each other over HTTP by name. The server learns the caller's name, and connections are reused.
func TestNodesCallEachOtherByNameOverHTTP(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m1 := open(t, ca.issue(t, "n1"))
		m2 := open(t, ca.issue(t, "N2.registry.example"))
		serveCalls(t, m1)
		s2 := serveCalls(t, m2)
		c1, c2 := caller(m1, m1, m2), caller(m2, m1)
		for range 3 {
			if got, err := call(t.Context(), c1, "http://N2.registry.example/"); err != nil || got != "N2.registry.example hears n1 by HTTP/1.1" {
				t.Fatalf("call from n1: got %q, %v, want a reply that names both nodes", got, err)
			}
			if got, err := call(t.Context(), c2, "http://n1/"); err != nil || got != "n1 hears N2.registry.example by HTTP/1.1" {
				t.Fatalf("call to n1: got %q, %v, want a reply that names both nodes", got, err)
			}
		}

		if n := m2.connsOfKind(kindCalls); n != 1 {
			t.Errorf("%d connections for calls one after the other, want 1", n)
		}
		if got, err := call(t.Context(), c1, "http://n1/"); err != nil || got != "n1 hears n1 by HTTP/1.1" {
			t.Errorf("call from n1 to itself: got %q, %v, want a reply that names n1 twice", got, err)
		}

		// A call fails if its deadline passes, if the node is unknown, or if the scheme is not http.
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if _, err := call(ctx, c1, "http://N2.registry.example/wait"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the deadline", err)
		}

		_, err := call(t.Context(), c2, "http://n3/")
		expectErrorWith(t, err, "node n3", "not known")
		_, err = call(t.Context(), c2, "https://n1/")
		expectErrorWith(t, err, "http://NAME/path")

		// After one HTTP server is closed, a new one can serve on the same mesh.
		s2.Close()
		_, err = call(t.Context(), c1, "http://N2.registry.example/")
		expectRefusal(t, err, "N2.registry.example", cause.NotAccepting)
		serveCalls(t, m2)
		if _, err := call(t.Context(), c1, "http://N2.registry.example/"); err != nil {
			t.Errorf("call to the second server: got %v, want nil", err)
		}
	})
}

// Accepted connections stay usable after the listener is closed. A server that shuts down closes its listener first, and then
// finishes the last requests.
func TestAcceptedConnectionOutlivesListener(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m1 := open(t, ca.issue(t, "n1"))
		m2 := open(t, ca.issue(t, "n2"))
		l := m1.OpenRPCListener()
		accepted := make(chan net.Conn, 1)
		go func() {
			conn, _ := l.Accept()
			accepted <- conn
		}()

		client, err := m2.dial(t.Context(), "n1", m1.Addr(), kindCalls, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()

		server := <-accepted
		defer server.Close()
		l.Close()
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept after Close: got %v, want net.ErrClosed", err)
		}
		go io.Copy(server, server)
		ping(t, client)
	})
}

func TestRemoteNodeNameIsEmptyForNonMeshConnection(t *testing.T) {
	t.Parallel()
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	if got := RemoteNodeName(a); got != "" {
		t.Errorf("NameOf(pipe) = %q, want no name", got)
	}
	if !strings.HasPrefix(kind(9).String(), "byte 0x") {
		t.Errorf("unknown kind: got %q, want its byte in hex", kind(9).String())
	}
}

// The handshake's deadline must not close a connection that is in use.
func TestHandshakeDeadlineIsCleared(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m1 := open(t, ca.issue(t, "n1"))
		m2 := open(t, ca.issue(t, "n2"))
		echo(t, m1.OpenRaftStreamLayer())
		conn, err := m2.OpenRaftStreamLayer().Dial(raftTarget(m1), 0)
		if err != nil {
			t.Fatal(err)
		}

		time.Sleep(2 * max(DefaultHandshakeTimeout, DefaultDialTimeout))
		if _, err := conn.Write([]byte("x")); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	})
}
