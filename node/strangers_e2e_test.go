//go:build e2e

package node

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peer"
)

// openIdleConnections opens many connections to address and sends nothing on them. They stay open until the test ends,
// unless the node closes them.
func openIdleConnections(t *testing.T, address string, count int) {
	t.Helper()
	for range count {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
	}
}

// The followers elect a new leader while idle connections without a certificate ("strangers") fill their peer ports. The
// followers need those ports to request each other's votes.
func TestIdleUnauthenticatedConnectionsDoNotBlockElection(t *testing.T) {
	t.Parallel()
	nodes := runNodes(t, func(*Config) {}, func(n *Node) {
		// Reopen each node's port with a handshake timeout of an hour.
		config := n.peerConfig()
		config.Listen, config.HandshakeTimeout = n.mesh.Addr(), time.Hour // idle connections never time out
		_ = n.mesh.Close()
		var err error
		if n.mesh, err = peer.Open(config); err != nil {
			t.Fatal(err)
		}
	})

	role := func(n *running) string { return n.current.Load().cluster.Status().Role }
	leads := func(n *running) bool { return role(n) == "leader" }
	var leader int
	testkit.Eventually(t, "a leader", func() bool {
		leader = slices.IndexFunc(nodes, leads)
		return leader >= 0
	})

	others := slices.Delete(slices.Clone(nodes), leader, leader+1)

	// Open twice as many idle connections to each follower as it has handshake slots.
	for _, n := range others {
		openIdleConnections(t, n.mesh.Addr(), 2*n.descriptors.handshakes())
	}

	for _, n := range others {
		testkit.Eventually(t, "an idle connection is evicted", func() bool {
			_, evicted := n.mesh.UnauthenticatedConnCounts()
			return evicted > 0
		})
	}
	_ = nodes[leader].mesh.Close() // the other nodes no longer hear from the leader

	// A write succeeds only if the followers elect a new leader.
	c := others[0].client(t)
	op := newPassport(t).Bytes()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()

	for {
		_, err := c.Submit(ctx, op)
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			t.Fatalf("write after the leader was cut off: got %v, want success", err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}
