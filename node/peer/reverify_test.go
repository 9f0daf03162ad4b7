package peer

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// Rotating the CA must close the connections that were made with a stolen key. TLS alone would leave them open, because it checks
// certificates only during the handshake. The rotation follows the operator's guide: all nodes add a second trusted CA, get
// certificates from it, and then stop trusting the first CA.
func TestCARotationDisconnectsPeersWithOldCertificates(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		c1, c2 := ca.issue(t, "n1"), ca.issue(t, "n2")

		// The intruder has its own copy of n2's files.
		stolen := c2
		for _, file := range []*string{&stolen.Cert, &stolen.Key, &stolen.CA} {
			text, err := os.ReadFile(*file)
			if err != nil {
				t.Fatal(err)
			}
			*file = filepath.Join(t.TempDir(), filepath.Base(*file))
			replaceFile(t, *file, text)
		}

		n1 := open(t, c1)
		n2 := open(t, c2)
		intruder := open(t, stolen)
		for _, m := range []*Mesh{n1, intruder} {
			echo(t, m.OpenRaftStreamLayer())
			echo(t, m.OpenRPCListener())
		}

		dial := func(from, to *Mesh, k kind) net.Conn {
			t.Helper()
			conn, err := from.dial(t.Context(), to.config.Name, to.Addr(), k, nil)
			if err != nil {
				t.Fatal(err)
			}
			ping(t, conn)
			return conn
		}

		intruderConns := map[string]net.Conn{
			"a call":            dial(intruder, n1, kindCalls),
			"a message of Raft": dial(intruder, n1, kindRaft),
			"a call to it":      dial(n1, intruder, kindCalls), // an honest node calls the intruder
		}

		streaming, streamed := dial(intruder, n1, kindRaft), make(chan struct{}) // simulates a snapshot transfer
		if err := streaming.SetDeadline(time.Time{}); err != nil {
			t.Fatal(err)
		}

		go func() {
			defer close(streamed)
			_, _ = io.Copy(streaming, endlessReader{})
		}()

		go io.Copy(io.Discard, streaming)

		reload := func() {
			t.Helper()
			for _, m := range []*Mesh{n1, n2} {
				if changed, err := m.ReloadCertificates(); !changed || err != nil {
					t.Fatalf("%s: got %v, %v, want new files to be taken", m.config.Name, changed, err)
				}
			}
		}

		next, err := NewCertificateAuthority("next", time.Now())
		if err != nil {
			t.Fatal(err)
		}

		previous, _, _ := ca.authority.PEM()
		trusted, _, _ := next.PEM()

		// Step 1: trust both CAs.
		replaceFile(t, ca.path("ca"), append(trusted, previous...))
		reload()

		// Step 2: switch to certificates from the new CA.
		ca.issueAt(t, "n1", next, time.Now(), "n1")
		ca.issueAt(t, "n2", next, time.Now(), "n2")
		reload()
		honest := dial(n2, n1, kindRaft)
		for _, conn := range intruderConns {
			ping(t, conn) // the intruder's certificate is still trusted
		}

		// Step 3: trust only the new CA. This must close the intruder's connections, but not the honest node's.
		replaceFile(t, ca.path("ca"), trusted)
		reload()

		for what, conn := range intruderConns {
			_, _ = conn.Write([]byte("ping"))
			if n, err := conn.Read(make([]byte, 4)); err == nil {
				t.Errorf("%s: got a reply of %d bytes after the rotation, want a closed connection", what, n)
			}
		}

		select {
		case <-streamed:
		case <-time.After(time.Minute):
			t.Error("the intruder's stream is still open a minute after the rotation")
		}
		ping(t, honest)
	})
}

// endlessReader never returns EOF.
type endlessReader struct{}

func (endlessReader) Read(b []byte) (int, error) { return len(b), nil }

func TestConnectionClosesWhenCertificateExpires(t *testing.T) {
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

		// The certificates are valid for 24 hours. closeUnverified checks them as of the given time.
		m1.closeUnverified(time.Now().Add(23 * time.Hour))
		ping(t, conn)
		m1.closeUnverified(time.Now().Add(25 * time.Hour))
		expectClosed(t, conn)
		testkit.Eventually(t, "no connection on the list", func() bool { return m1.connCount() == 0 })
	})
}
