package peer

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

// Closing a mesh with connections of every kind and in every state leaves no goroutine behind. The synctest bubble would fail the
// test otherwise.
func TestClosedMeshLeavesNoGoroutines(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		c1, c2 := ca.issue(t, "n1"), ca.issue(t, "n2")
		m1, m2 := open(t, c1), open(t, c2)

		// Open a Raft connection, a call that never gets a response, and an unfinished handshake.
		echo(t, m1.OpenRaftStreamLayer())
		serveCalls(t, m1)
		r2 := m2.OpenRaftStreamLayer()
		raftConn, err := r2.Dial(raftTarget(m1), 0)
		if err != nil {
			t.Fatal(err)
		}

		ping(t, raftConn)
		waiting := make(chan error, 1)
		client := caller(m2, m1)
		go func() {
			_, err := call(context.WithoutCancel(t.Context()), client, "http://n1/wait")
			waiting <- err
		}()

		stranger, err := send(m1.Addr(), "\x16") // only the first byte of a TLS handshake
		if err != nil {
			t.Fatal(err)
		}
		defer stranger.Close()
		testkit.Eventually(t, "three connections", func() bool {
			return m1.connsOfKind(kindRaft) == 1 && m1.connsOfKind(kindCalls) == 1 && m1.connsOfKind(kindNew) == 1
		})

		for _, m := range []*Mesh{m1, m2} {
			if err := m.Close(); err != nil {
				t.Error(err)
			}
			if err := m.Close(); err != nil {
				t.Error(err)
			}
			if n := m.connCount(); n != 0 {
				t.Errorf("%s: %d connections after Close, want 0", m.config.Name, n)
			}
		}

		// Every connection has ended, and no new one can be made.
		expectClosed(t, stranger)
		if _, err := raftConn.Read(make([]byte, 1)); err == nil || errors.Is(err, io.ErrNoProgress) {
			t.Errorf("Read after Close: got %v, want a closed connection", err)
		}

		if err := <-waiting; err == nil {
			t.Error("a call outlived the mesh")
		}
		if _, err := r2.Dial(raftTarget(m1), 0); err == nil {
			t.Error("Dial after Close: got nil, want an error")
		}
		if _, err := m2.OpenRaftStreamLayer().Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept after Close: got %v, want net.ErrClosed", err)
		}
		if _, err := memnet.Dial(t.Context(), "tcp", m1.Addr()); err == nil {
			t.Error("the port is still open")
		}
	})
}

// Dialling fails after the Raft layer or the mesh was closed. If the dial succeeded, nothing would close the new connection.
func TestDialFailsAfterClose(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m1 := open(t, ca.issue(t, "n1"))
		m2 := open(t, ca.issue(t, "n2"))
		echo(t, m1.OpenRaftStreamLayer())
		previous := m2.OpenRaftStreamLayer()
		previous.Close()
		present := m2.OpenRaftStreamLayer()
		if _, err := previous.Dial(raftTarget(m1), 0); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Dial on a closed layer: got %v, want net.ErrClosed", err)
		}

		conn, err := present.Dial(raftTarget(m1), 0)
		if err != nil {
			t.Fatal(err)
		}

		ping(t, conn)
		m2.Close()
		if _, err := m2.dial(t.Context(), "n1", m1.Addr(), kindRaft, nil); !errors.Is(err, net.ErrClosed) {
			t.Errorf("dial on a closed mesh: got %v, want net.ErrClosed", err)
		}
	})
}
