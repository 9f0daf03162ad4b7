package node

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// newcomerConfig returns the configuration of a node that waits to join a registry whose nodes are all unreachable.
func newcomerConfig(t *testing.T) Config {
	t.Helper()
	c := Config{
		Data: filepath.Join(t.TempDir(), "data"), HTTP: "127.0.0.1:0", Admin: AdminSocketDisabled, MinFree: 1 << 20,
		Name: "n4", NodeListen: "127.0.0.1:0", Nodes: []peerrpc.Peer{{Name: "n1", Address: testkit.FreeAddress(t)}},
	}
	c.NodeCert, c.NodeKey, c.NodeCA = newTestAuthority(t).issue("n4")
	return c
}

// A node that waits to join responds to probes, even after a restart. Its first run leaves an empty Raft log. If the node took
// that log as a sign of membership, it would wait for the other nodes before it served even /livez.
func TestJoiningNodeRespondsToProbesAfterRestart(t *testing.T) {
	t.Parallel()
	c := newcomerConfig(t)
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		n, err := Open(ctx, c, "test", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}

		ended := make(chan error, 1)
		go func() { ended <- n.Run(ctx) }()
		get := func(path string) (status int, body string) {
			r, err := http.Get(n.URL() + path)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Body.Close()
			text, err := io.ReadAll(r.Body)
			if err != nil {
				t.Fatal(err)
			}
			return r.StatusCode, string(text)
		}
		if status, _ := get(wire.PathLive); status != http.StatusOK {
			t.Errorf("%s: got status %d, want 200", wire.PathLive, status)
		}

		// Poll /readyz until it names the cause. /readyz is public, so it must never show the peer's address.
		for lastBody := ""; !strings.Contains(lastBody, "n1 (connection refused)"); {
			status, body := get(wire.PathReady)
			lastBody = body
			if status != http.StatusServiceUnavailable || strings.Contains(body, c.Nodes[0].Address) || ctx.Err() != nil {
				t.Fatalf("%s: got %d %s, want 503 that names n1 and the cause, but not its address", wire.PathReady, status, body)
			}
		}

		want := "node n1 cannot be reached at " + c.Nodes[0].Address + ": connection refused"
		if reason := errtext.TextWithPrivateDetails(n.whyNoSession()); !strings.Contains(reason, want) {
			t.Errorf("the operator's message is %q, want %q in it", reason, want)
		}
		if err := n.CheckLiveness(ctx); err != nil { // must pass, since a restart would not bring the other nodes back
			t.Errorf("Alive while waiting: got %v, want nil", err)
		}

		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}

		// The first run has left a Raft directory for the second to find.
		if _, err := os.Stat(filepath.Join(c.Data, raftDir)); err != nil {
			t.Fatal(err)
		}
	}
}
