package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

// Various invalid clients connect to n1. n1 must close each connection, and log the reason for the operator.
func TestInvalidConnectionsAreClosedAndLogged(t *testing.T) {
	t.Parallel()

	// After the TLS handshake, a peer sends one byte for the kind of connection: "R" for Raft, or "C" for calls.
	for _, tt := range []struct {
		name    string
		connect func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error)
		log     string
		reply   string // the rejection reason sent to an authenticated node
	}{
		{
			name: "no client certificate",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				return handshake(addr, clientConfig(t, Config{CA: ca.path("ca")}), "R")
			},
			log: "client didn't provide a certificate",
		},
		{
			name: "TCP health check",
			connect: func(t *testing.T, _ *testAuthority, addr string) (net.Conn, error) {
				conn, err := memnet.Dial(t.Context(), "tcp", addr)
				if err == nil {
					conn.Close()
				}
				return conn, err
			},
			log: "closed the connection during the TLS handshake",
		},
		{
			name: "stops after the handshake",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				conn, err := handshake(addr, clientConfig(t, ca.issue(t, "n2")), "")
				if err == nil {
					conn.Close()
				}
				return conn, err
			},
			log: `level=INFO msg="connection refused"`,
		},
		{
			name: "wrong CA",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				c := ca.issueAt(t, "n2", newTestAuthority(t).authority, time.Now(), "n2")
				return handshake(addr, clientConfig(t, c), "R")
			},
			log: "unknown authority",
		},
		{
			name: "expired",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				c := ca.issueAt(t, "n2", ca.authority, time.Now().Add(-48*time.Hour), "n2")
				return handshake(addr, clientConfig(t, c), "R")
			},
			log: "expired",
		},
		{
			name: "TLS 1.2",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				config := clientConfig(t, ca.issue(t, "n2"))
				config.MaxVersion = tls.VersionTLS12
				return handshake(addr, config, "R")
			},
			log: "unsupported versions",
		},
		{
			name: "not admitted",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				return handshake(addr, clientConfig(t, ca.issue(t, "n9")), "R")
			},
			log:   `knows no member named \"n9\"`,
			reply: "run dcann cluster join n9=HOST:PORT",
		},
		{
			name: "unknown first byte",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				return handshake(addr, clientConfig(t, ca.issue(t, "n2")), "X")
			},
			log:   "first byte 0x58",
			reply: "first byte 0x58",
		},
		{
			name: "internal kind as first byte",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				return handshake(addr, clientConfig(t, ca.issue(t, "n2")), "\x00")
			},
			log:   "first byte 0x00",
			reply: "first byte 0x00",
		},
		{
			name: "no server for calls",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				return handshake(addr, clientConfig(t, ca.issue(t, "n2")), "C")
			},
			log:   "not accepting connections for calls",
			reply: "not-accepting",
		},
		{
			name: "garbage",
			connect: func(_ *testing.T, _ *testAuthority, addr string) (net.Conn, error) {
				return send(addr, strings.Repeat("\xff\x00\x16\x03", 50))
			},
			log: "TLS",
		},
		{
			name: "plain HTTP",
			connect: func(_ *testing.T, _ *testAuthority, addr string) (net.Conn, error) {
				return send(addr, "GET / HTTP/1.1\r\nHost: n1\r\n\r\n")
			},
			log: "first record does not look like a TLS handshake",
		},
		{
			name:    "silent",
			connect: func(_ *testing.T, _ *testAuthority, addr string) (net.Conn, error) { return send(addr, "") },
			log:     "the peer did not finish the TLS handshake within",
		},
		{
			name: "silent after the handshake",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				return handshake(addr, clientConfig(t, ca.issue(t, "n2")), "")
			},
			log: "the peer sent no data within",
		},
		{
			name: "gone",
			connect: func(t *testing.T, ca *testAuthority, addr string) (net.Conn, error) {
				conn, err := send(addr, "\x16")
				if err == nil {
					conn.Close()
				}
				return nil, err
			},
			log: "EOF",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				ca := newTestAuthority(t)
				c := ca.issue(t, "n1")
				var log logBuffer
				c.Log = log.logger()
				c.Admit = func(name string) bool { return name != "n9" }
				m := open(t, c)
				layer := m.OpenRaftStreamLayer()
				go func() {
					if conn, err := layer.Accept(); err == nil {
						t.Errorf("Raft got a connection of %q", RemoteNodeName(conn))
						conn.Close()
					}
				}()

				conn, err := tt.connect(t, ca, m.Addr())
				if conn != nil {
					defer conn.Close()
					if err == nil && tt.reply != "" {
						if err = readAnswer(conn); err == nil || string(cause.Of(err)) != tt.reply && !strings.Contains(err.Error(), tt.reply) {
							t.Errorf("got the reply %v, want %q", err, tt.reply)
						}
					}
					expectClosed(t, conn)
				}
				testkit.Eventually(t, "a line that says "+tt.log, func() bool { return strings.Contains(log.String(), tt.log) })
				testkit.Eventually(t, "no connection on the list", func() bool { return m.connCount() == 0 })
			})
		})
	}
}

// The helper handshake attempts the TLS handshake. If that succeeds, it sends the given bytes.
func handshake(addr string, config *tls.Config, first string) (net.Conn, error) {
	raw, err := memnet.Dial(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.Handshake(); err != nil {
		return raw, err
	}
	_, err = io.WriteString(conn, first)
	return conn, err
}

// send opens a connection without TLS, and writes text.
func send(addr, text string) (net.Conn, error) {
	conn, err := memnet.Dial(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	_, err = io.WriteString(conn, text)
	return conn, err
}

// A dial error names the node, its address, and what the dialler expected.
func TestDialErrorIncludesAddressAndCause(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		c1 := ca.issue(t, "n1")
		c1.Admit = func(name string) bool { return name != "n9" }
		m1 := open(t, c1)
		m2 := open(t, ca.issue(t, "n2"))
		m9 := open(t, ca.issue(t, "n9"))
		echo(t, m1.OpenRaftStreamLayer())
		r2 := m2.OpenRaftStreamLayer()

		// The address has an invalid port, or no node name.
		_, err := r2.Dial(raftTarget(m2)+"x", 0)
		expectErrorWith(t, err, "node n2 at")
		_, err = r2.Dial("127.0.0.1:1", 0)
		expectErrorWith(t, err, "expected NAME=HOST:PORT")

		// Node n3 is expected at the address where n1 listens.
		at := "node n3 at " + m1.Addr()
		other := &Mesh{config: Config{Name: "n3"}, listener: m1.listener}
		_, err = r2.Dial(raftTarget(other), 0)
		expectErrorWith(t, err, at, `certificate for "n3"`, "valid for n1")

		// n1 does not admit n9.
		_, err = m9.OpenRaftStreamLayer().Dial(raftTarget(m1), 0)
		expectRefusal(t, err, "n1", cause.NotMember)

		// An impostor has a certificate for n1 from another CA, and admits every node.
		foreign := newTestAuthority(t)
		impostor := open(t, foreign.issue(t, "n1"))
		_, err = r2.Dial(raftTarget(impostor), 0)
		expectErrorWith(t, err, "node n1 at "+impostor.Addr(), ca.path("ca"), "unknown authority")

		// A server accepts connections and sends nothing.
		silent := memnet.Listen()
		defer silent.Close()
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(50*time.Millisecond, func() { cancel(nil) })
		_, err = m2.dial(ctx, "n1", silent.Addr().String(), kindCalls, nil)
		expectErrorWith(t, err, "node n1 at", "context canceled")

		mute := &Mesh{config: Config{Name: "n1"}, listener: silent}
		_, err = r2.Dial(raftTarget(mute), 50*time.Millisecond)
		expectErrorWith(t, err, "node n1 at")

		// A server completes the TLS handshake, and then never replies.
		pair, err := tls.LoadX509KeyPair(c1.Cert, c1.Key)
		if err != nil {
			t.Fatal(err)
		}

		handshakeOnly := tls.NewListener(silent, &tls.Config{
			Certificates: []tls.Certificate{pair},
			ClientAuth:   tls.RequestClientCert,
			MinVersion:   tls.VersionTLS13,
		})

		ctx, cancel = context.WithCancelCause(t.Context())
		gone := errors.New("no longer wanted")
		go func() {
			for {
				conn, err := handshakeOnly.Accept()
				if err != nil {
					return
				}
				go func() {
					if _, err := conn.Read(make([]byte, 1)); err == nil {
						cancel(gone)
					}
				}()
			}
		}()

		_, err = m2.dial(ctx, "n1", silent.Addr().String(), kindCalls, nil)
		expectErrorWith(t, err, "node n1 at", gone.Error())
		if n := m2.connCount(); n != 0 {
			t.Errorf("%d connections remain after the failed dials, want 0", n)
		}
	})
}

func TestWildcardCertificateIsRefused(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m := open(t, ca.issue(t, "n2"))
		cert, key, err := ca.authority.IssueCertificate("n1", []string{"*.example"}, time.Now(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}

		c := Config{Name: "n1", Listen: "127.0.0.1:0", Cert: ca.path("w"), Key: ca.path("wk"), CA: ca.path("ca")}
		replaceFile(t, c.Cert, cert)
		replaceFile(t, c.Key, key)
		w := open(t, c)
		echo(t, w.OpenRPCListener())
		_, err = m.dial(t.Context(), "n3.example", w.Addr(), kindCalls, nil)
		expectErrorWith(t, err, "node n3.example", `certificate is for "n1", "*.example"`)
	})
}

// MaxConns limits each kind of connection separately, so calls cannot lock Raft out. A closed connection frees its slot.
func TestRaftAndRPCHaveSeparateConnectionLimits(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		c := ca.issue(t, "n1")
		c.MaxConns = 2
		m1, m2 := open(t, c), open(t, ca.issue(t, "n2"))
		echo(t, m1.OpenRaftStreamLayer())
		echo(t, m1.OpenRPCListener())
		dial := func(k kind) (net.Conn, error) { return m2.dial(t.Context(), "n1", m1.Addr(), k, nil) }
		var calls []net.Conn
		for range 2 {
			conn, err := dial(kindCalls)
			if err != nil {
				t.Fatal(err)
			}
			calls = append(calls, conn)
		}

		_, err := dial(kindCalls)
		expectRefusal(t, err, "n1", cause.TooManyConnections)
		raft, err := dial(kindRaft)
		if err != nil {
			t.Fatalf("dial for Raft while calls are at their limit: got %v, want nil", err)
		}

		ping(t, raft)
		ping(t, calls[1])
		calls[0].Close()
		testkit.Eventually(t, "a place for one more", func() bool {
			conn, err := dial(kindCalls)
			if err == nil {
				ping(t, conn)
			}
			return err == nil
		})
	})
}

// At MaxHandshakes, the oldest unauthenticated connection is closed to make room for a new one, and the eviction is logged.
func TestOldestUnauthenticatedConnectionIsClosedAtLimit(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		c := ca.issue(t, "n1")
		var log logBuffer
		c.Log = log.logger()
		c.MaxHandshakes = 2
		m := open(t, c)
		var strangers []net.Conn
		for i := range 3 {
			conn, err := send(m.Addr(), "")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			strangers = append(strangers, conn)
			testkit.Eventually(t, "the stranger to be counted", func() bool {
				n, gone := m.UnauthenticatedConnCounts()
				return n+int(gone) == i+1
			})
		}
		expectClosed(t, strangers[0])
		if n, evictions := m.UnauthenticatedConnCounts(); n != 2 || evictions != 1 || m.connCount() != 2 {
			t.Errorf("%d strangers wait and %d gave way, %d connections are listed, want 2, 1 and 2", n, evictions, m.connCount())
		}
		testkit.Eventually(t, "a line that says so", func() bool { return strings.Contains(log.String(), errEvicted.Error()) })
	})
}

func TestConnectionIsClosedIfNoServerCallsAccept(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		c := ca.issue(t, "n1")
		var log logBuffer
		c.Log = log.logger()
		m1, m2 := open(t, c), open(t, ca.issue(t, "n2"))
		m1.OpenRPCListener() // a listener on which nobody calls Accept
		conn, err := m2.dial(t.Context(), "n1", m1.Addr(), kindCalls, nil)
		if err != nil {
			t.Fatal(err)
		}
		expectClosed(t, conn)
		testkit.Eventually(t, "an empty list and a line", func() bool {
			return m1.connCount() == 0 && strings.Contains(log.String(), "was not accepted within")
		})
	})
}

// Rejections from one host are logged at most once per refusalLogInterval. The next line reports how many were suppressed.
func TestLoggingOfRejectedConnectionsIsRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logBuffer
		m := &Mesh{log: log.logger(), refusals: newRefusalLimit()}
		for range 2 {
			for _, host := range []byte{1, 1, 1, 2} {
				m.logRefusal(&net.TCPAddr{IP: net.IPv4(192, 0, 2, host)}, "n9", net.ErrClosed)
			}
			time.Sleep(refusalLogInterval)
		}

		for text, want := range map[string]int{"192.0.2.1": 2, "192.0.2.2": 2, "not_logged_before=2": 1} {
			if got := strings.Count(log.String(), text); got != want {
				t.Errorf("%d lines have %q, want %d:\n%s", got, text, want, log.String())
			}
		}
	})
}

// Calls from a non-member, such as a new or removed node, are logged at INFO at first. They become warnings if they continue, or
// if the node opens a Raft connection.
func TestRepeatedRPCsFromNonMemberCauseWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logBuffer
		m := &Mesh{log: slog.New(slog.NewTextHandler(&log, nil)), refusals: newRefusalLimit()}
		expect := func(k kind, level string) {
			t.Helper()
			before := len(log.String())
			m.logRefusal(&net.TCPAddr{}, "n9", m.refuseOutsider("n9", k))
			if got := log.String()[before:]; !strings.Contains(got, "level="+level) {
				t.Errorf("got %q, want a line at %s", got, level)
			}
		}

		expect(kindCalls, "INFO")
		expect(kindRaft, "WARN")
		time.Sleep(outsiderGrace)
		expect(kindCalls, "WARN")
	})
}

// A removed node may start elections until its operator stops it, so its Raft connections are logged at INFO at first. Later
// connections are logged as warnings, because the node's key may have been stolen.
func TestNodeWarnsIfRemovedPeerKeepsConnecting(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		var log logBuffer
		var removed atomic.Bool
		c := ca.issue(t, "n1")
		c.Log = log.logger()
		c.Admit = func(string) bool { return !removed.Load() }
		m := open(t, c)
		echo(t, m.OpenRaftStreamLayer())

		connect := func(name string) {
			time.Sleep(refusalLogInterval)
			conn, err := handshake(m.Addr(), clientConfig(t, ca.issue(t, name)), string(kindRaft))
			if err != nil {
				t.Fatal(err)
			}
			_ = readAnswer(conn) // the test checks the rejection in the log instead
			conn.Close()
			synctest.Wait()
		}
		expect := func(name, level string) {
			t.Helper()
			before := len(log.String())
			connect(name)
			if got := log.String()[before:]; !strings.Contains(got, "level="+level) {
				t.Errorf("%s: got %q, want a line at %s", name, got, level)
			}
		}

		connect("n2")
		connect("n3")
		removed.Store(true)
		expect("n2", "INFO")
		expect("n9", "WARN") // never a member
		time.Sleep(5 * time.Minute)
		expect("n2", "WARN")
		expect("n3", "WARN")
	})
}
