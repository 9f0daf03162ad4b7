package peer

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

// The helper flood keeps the given number of idle connections to addr open until the test ends. It uses the given source
// addresses round-robin, and replaces each connection that is closed.
func flood(t *testing.T, addr string, count int, from ...string) {
	t.Helper()
	ctx, end := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(func() {
		end()
		running.Wait()
	})

	for i := range count {
		running.Go(func() {
			for ctx.Err() == nil {
				if conn, err := memnet.DialFrom(ctx, net.ParseIP(from[i%len(from)]), addr); err == nil {
					stop := context.AfterFunc(ctx, func() { conn.Close() })
					_, _ = conn.Read(make([]byte, 1))
					stop()
					conn.Close()
				}
				select {
				case <-time.After(time.Second):
				case <-ctx.Done():
				}
			}
		})
	}
}

// Unauthenticated connections ("strangers") that send nothing cannot take all handshake slots. Otherwise the members
// could not connect to each other to elect a new leader.
func TestIdleConnectionsDoNotLockOutMembers(t *testing.T) {
	t.Parallel()
	few := []string{"127.0.0.1", "192.0.2.1", "192.0.2.2", "198.51.100.1"}
	for name, from := range map[string][]string{"from the member's own address": few[:1], "from a few addresses": few} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				ca := newTestAuthority(t)
				c1, c2 := ca.issue(t, "n1"), ca.issue(t, "n2")
				c1.HandshakeTimeout = time.Hour // idle connections never time out
				m1, m2 := open(t, c1), open(t, c2)
				echo(t, m1.OpenRaftStreamLayer())
				flood(t, m1.Addr(), 3*m1.config.MaxHandshakes, from...)
				testkit.Eventually(t, "a stranger is evicted", func() bool {
					_, evictions := m1.UnauthenticatedConnCounts()
					return evictions > 0
				})

				for range 10 {
					time.Sleep(300 * time.Millisecond) // the flood reconnects meanwhile
					// Let the flood settle. Otherwise it could evict the member's connection before the member has sent its first
					// byte.
					synctest.Wait()
					conn, err := m2.dial(t.Context(), "n1", m1.Addr(), kindRaft, nil)
					if err != nil {
						t.Fatal(err)
					}
					ping(t, conn)
					conn.Close()
				}
			})
		})
	}
}

// The type remote is a fake connection with a given remote address.
type remote struct {
	net.Conn
	addr net.Addr
}

func (r remote) RemoteAddr() net.Addr { return r.addr }

// There are four slots for unauthenticated connections. When they are full, the oldest connection of the largest group is
// evicted. Connections are grouped first by whether the address is a member's, then by address, and then as idle or handshaking.
// Each case adds connections in order, and lists the ones that remain.
func TestEvictionPrefersAddressWithMostConnections(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		// The fields add and remaining are lists of addresses. A "!" marks a connection that has started its handshake. 10.0.0.1
		// is a member's address.
		name, add, remaining string
	}{
		{"places for all", "1.0.0.1 1.0.0.2 1.0.0.3 1.0.0.4", "1.0.0.1 1.0.0.2 1.0.0.3 1.0.0.4"},
		{"the oldest", "1.0.0.1 1.0.0.2 1.0.0.3 1.0.0.4 1.0.0.5", "1.0.0.2 1.0.0.3 1.0.0.4 1.0.0.5"},
		{"of the address that has most", "1.0.0.9 1.0.0.1! 1.0.0.1 1.0.0.1 1.0.0.2", "1.0.0.9 1.0.0.1! 1.0.0.1 1.0.0.2"},
		{"of the silent ones", "1.0.0.1! 1.0.0.1 1.0.0.1 1.0.0.1 1.0.0.1", "1.0.0.1! 1.0.0.1 1.0.0.1 1.0.0.1"},
		{"of those that stopped speaking", "1.0.0.1! 1.0.0.1! 1.0.0.1! 1.0.0.1! 1.0.0.1", "1.0.0.1! 1.0.0.1! 1.0.0.1! 1.0.0.1"},
		{
			"of one IPv6 network",
			"1.0.0.9 2001:db8::1 2001:db8::2 2001:db8::3 2001:db8:0:1::1",
			"1.0.0.9 2001:db8::2 2001:db8::3 2001:db8:0:1::1",
		},
		{"members have half", "1.0.0.1 1.0.0.2 1.0.0.3 1.0.0.4 10.0.0.1 10.0.0.1 10.0.0.1", "1.0.0.3 1.0.0.4 10.0.0.1 10.0.0.1"},
		{"strangers have half", "10.0.0.1 10.0.0.1 10.0.0.1 10.0.0.1 1.0.0.1 1.0.0.1 1.0.0.1", "10.0.0.1 10.0.0.1 1.0.0.1 1.0.0.1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			known := map[memberKey]netip.Addr{{"n1", true}: netip.MustParseAddr("10.0.0.1")}
			s := pendingConns{limit: 4, from: map[netip.Addr]*addrCounts{}, known: known}
			labels := map[*link]string{}
			for _, label := range strings.Fields(tt.add) {
				text, startedHandshake := strings.CutSuffix(label, "!")
				l := &link{Conn: remote{addr: &net.TCPAddr{IP: net.ParseIP(text)}}}
				labels[l] = label
				s.add(l)
				if startedHandshake {
					s.startedHandshake(l)
				}
			}

			var remaining []string
			for _, l := range s.waiting {
				remaining = append(remaining, labels[l])
			}

			if got := strings.Join(remaining, " "); got != tt.remaining {
				t.Errorf("got the connections %s, want %s", got, tt.remaining)
			}
			for l := range labels {
				s.remove(l)
			}

			if len(s.from) != 0 || s.members != 0 || s.others != 0 {
				t.Errorf("after all were removed: got %+v, want no counts", s)
			}
		})
	}
}
