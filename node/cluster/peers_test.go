package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// A node that cannot reach its peers tells clients why, but shows the peers' host names only to the operator.
func TestIsolatedNodeHidesHostNamesFromClients(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const host = "private.example"
		var cutOff atomic.Bool
		var local lifecycle.LastError
		call := func(ctx context.Context, links peerrpc.Links, _ peerrpc.Handler, name, method string, request []byte) ([]byte, error) {
			if cutOff.Load() {
				return nil, fmt.Errorf("%w: %w", peerrpc.ErrRequestNotSent, &net.DNSError{Name: host, Err: "no such host", IsNotFound: true})
			}
			return links.Call(ctx, name, method, request)
		}

		f := startCluster(t, 3, func(name string, c *Config) {
			if name == "n3" {
				c.Net = faultyNet{Network: c.Net, call: call}
				c.NetFault = local.Get
			}
		})

		f.makeLeader("n1")
		n3 := f.server("n3").node()

		// expectClientsToRead waits until n3 has lost contact with the leader. It then checks the errors of CheckReady,
		// CheckStalenessWithinLimit and AwaitAcknowledgedWrites. Each error must contain the argument "want", and must not
		// contain the argument "unwanted".
		expectClientsToRead := func(want, unwanted string) {
			t.Helper()
			time.Sleep(n3.cfg.ReportWait + MaxContactAge)
			for _, err := range []error{n3.CheckReady(), n3.CheckStalenessWithinLimit(), n3.AwaitAcknowledgedWrites(timeoutContext(t))} {
				text := fmt.Sprint(err)
				if !errors.Is(err, registry.Unavailable) || !strings.Contains(text, want) || strings.Contains(text, unwanted) {
					t.Errorf("got %q, want %q without %q", text, want, unwanted)
				}
			}
		}

		cutOff.Store(true)
		expectClientsToRead("(DNS has no address for its name)", host)
		if o, err := n3.Overview(timeoutContext(t)); err != nil || !strings.Contains(o.Nodes[0].Unreachable, host) {
			t.Errorf("Overview: got %+v, %v, want it to name %s", o, err, host)
		}

		// A known local fault is reported in place of the unreachable leader.
		local.Set(errors.New("a cause on this machine"))
		expectClientsToRead("a cause on this machine", "n1")

		local.Set(nil)
		cutOff.Store(false)
		testkit.Eventually(t, "n3 is ready, without warnings", func() bool {
			return n3.CheckReady() == nil && n3.UnreachablePeersWarning() == "" && n3.HealthWarnings() == nil
		})
	})
}
