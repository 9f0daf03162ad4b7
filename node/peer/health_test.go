package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/testkit"
)

// A node warns before its certificate expires. After the expiry, both the node and a peer that dials it report the expired
// certificate.
func TestCertificateExpiryIsReportedOnBothSides(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		// Certificates are valid for a day, so n1's has an hour left.
		n1 := open(t, ca.issueAt(t, "n1", ca.authority, time.Now().Add(-23*time.Hour), "n1"))
		n2 := open(t, ca.issue(t, "n2"))
		expect := func(got any, want string) {
			t.Helper()
			if text := fmt.Sprint(got); !strings.Contains(text, want) || strings.Contains(text, ca.dir) {
				t.Errorf("got %q, want %q, and no path", text, want)
			}
		}
		expect([]string{n1.CertificateWarning()}, "(node-cert) expires on")
		expect(n1.Fault(), "<nil>")

		time.Sleep(2 * time.Hour)
		expect(n1.Fault(), "(node-cert) expired on")
		_, err := n2.OpenRaftStreamLayer().Dial(raftTarget(n1), 0)
		expect(errtext.PublicCause(err), "its certificate has expired")

		// A renewed certificate ends the warning.
		ca.issue(t, "n1")
		if _, err := n1.ReloadCertificates(); err != nil || n1.CertificateWarning() != "" {
			t.Errorf("after the renewal: got %v and the warnings %q, want neither", err, n1.CertificateWarning())
		}

		// An hour before the CA certificate expires, the warning names the CA.
		time.Sleep(time.Until(ca.authority.ExpiresAt()) - time.Hour)
		ca.issue(t, "n1")
		_, _ = n1.ReloadCertificates()
		expect([]string{n1.CertificateWarning()}, "authority (node-ca) expires on")
	})
}

// n1 listens on a loopback address. That is a fault only if it has a peer on another machine, and no peer has connected.
func TestLoopbackListenerIsReportedIfPeersAreRemote(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		n1 := open(t, ca.issue(t, "n1"))

		// Make every dial from n1 fail with ECONNREFUSED, without using the network.
		n1.network.dial = func(_ context.Context, _, address string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Addr: net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address)), Err: syscall.ECONNREFUSED}
		}

		layer := n1.OpenRaftStreamLayer()

		_, _ = layer.Dial("n2=127.0.0.2:7500", 0)
		if err := n1.Fault(); err != nil {
			t.Errorf("Fault with a peer on this machine: got %v, want nil", err)
		}

		_, _ = layer.Dial("n2=192.0.2.2:7500", 0)
		if err := n1.Fault(); !errors.Is(err, errLoopback) {
			t.Errorf("Fault with a peer on another machine: got %v, want errLoopback", err)
		} else if !strings.Contains(err.Error(), "set node-listen to :PORT") {
			t.Errorf("Fault with a peer on another machine: got %v, want the setting to change", err)
		}

		_, err := open(t, ca.issue(t, "n2")).OpenRaftStreamLayer().Dial(raftTarget(n1), 0)
		if err != nil || n1.Fault() != nil {
			t.Errorf("after a peer has connected, as through a tunnel: got %v and the fault %v, want neither", err, n1.Fault())
		}
	})
}
