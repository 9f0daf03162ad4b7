package httpservice

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// ioTimeout is how long a test waits for I/O that should succeed.
const ioTimeout = time.Minute

// startLimitedServer runs a server that keeps at most maxConns connections. A request for /wait blocks until the returned gate
// channel is closed. If exempt is true, there is no per-address limit.
func startLimitedServer(t *testing.T, maxConns int, exempt bool) (c *LimitedListener, gate chan struct{}) {
	t.Helper()
	return startWrappedServer(t, maxConns, exempt, func(l net.Listener) net.Listener { return l })
}

// startWrappedServer is like startLimitedServer, but passes the listener through the "wrap" callback, for example to add TLS.
func startWrappedServer(t *testing.T, maxConns int, exempt bool, wrap func(net.Listener) net.Listener) (c *LimitedListener, gate chan struct{}) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gate = make(chan struct{})
	c = limitConnections(l, maxConns, func(netip.Addr) bool { return exempt })

	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/wait" {
			w.WriteHeader(http.StatusOK)
			_ = http.NewResponseController(w).Flush()
			<-gate
		}
	})}

	c.ConfigureServer(s)
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(wrap(c)) }()
	t.Cleanup(func() {
		s.Close()
		if err := <-ended; !errors.Is(err, http.ErrServerClosed) {
			t.Errorf("Serve: got %v, want ErrServerClosed", err)
		}
	})
	return c, gate
}

type clientConn struct {
	net.Conn
	answers *bufio.Reader
}

// connect dials the server from the local address "from". Unless path is empty, it then sends a request for path.
func connect(t *testing.T, c *LimitedListener, from, path string) clientConn {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn, err := dialer.DialContext(t.Context(), "tcp", c.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	v := clientConn{conn, bufio.NewReader(conn)}
	if path != "" && !v.isAnswered(t, path) {
		t.Fatalf("%s gets no answer", path)
	}
	return v
}

// isAnswered sends a request for path, and reports whether it gets a 200 response.
func (v clientConn) isAnswered(t *testing.T, path string) bool {
	t.Helper()
	if err := v.SetDeadline(time.Now().Add(ioTimeout)); err != nil {
		t.Fatal(err)
	}
	_, _ = io.WriteString(v, "GET "+path+" HTTP/1.1\r\nHost: x\r\n\r\n")
	res, err := http.ReadResponse(v.answers, nil)
	if nerr, ok := errors.AsType[net.Error](err); ok && nerr.Timeout() {
		t.Fatalf("%s: neither answered nor closed", path)
	}
	return err == nil && res.StatusCode == http.StatusOK
}

// At the connection limit, an idle connection is evicted for a new one. Without eviction, clients that send no request could lock
// others out. Without the limit, such clients could use up the descriptors that the node needs for its files.
func TestIdleConnectionsAreEvictedAtLimit(t *testing.T) {
	t.Parallel()
	c, gate := startLimitedServer(t, 8, true)
	defer close(gate)
	busy := connect(t, c, "127.0.0.1", "/wait")
	half := connect(t, c, "127.0.0.1", "") // this client has sent only part of a request
	if _, err := io.WriteString(half, "GET / HTTP/1.1\r\nX: "); err != nil {
		t.Fatal(err)
	}

	// Of 24 more clients, the first 6 fit within the limit. Each later client evicts an idle connection.
	for i := range 3 * 8 {
		if !connect(t, c, "127.0.0.1", "").isAnswered(t, "/") {
			t.Fatalf("client %d is not answered", i)
		}
	}

	if open, evicted, refused := c.ConnectionCounts(); open != 8 || evicted != 3*8-6 || refused != 0 {
		t.Errorf("%d are open, %d gave way, %d were refused, want 8, %d, 0", open, evicted, refused, 3*8-6)
	}
	if half.isAnswered(t, "/") {
		t.Error("the connection with half a request is still open, want it evicted")
	}

	for range 7 { // makes all 8 connections busy
		connect(t, c, "127.0.0.1", "/wait")
	}
	if connect(t, c, "127.0.0.1", "").isAnswered(t, "/") {
		t.Error("a ninth connection was answered while 8 were busy, want it refused")
	}
	if _, _, refused := c.ConnectionCounts(); refused != 1 {
		t.Errorf("%d were refused, want 1", refused)
	}
	busy.Close()
}

// Loopback addresses and trusted proxies have no per-address connection limit, since many clients may be behind them.
func TestLoopbackAndProxiesAreExemptFromConnectionLimit(t *testing.T) {
	t.Parallel()
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	tests := []struct {
		config Config
		addr   string
		want   bool
	}{
		{Config{TrustedProxies: proxies}, "127.0.0.1", true},
		{Config{TrustedProxies: proxies}, "10.1.2.3", true},
		{Config{TrustedProxies: proxies}, "192.0.2.1", false},
		{Config{LimitLoopback: true}, "127.0.0.1", false},
	}

	for _, tt := range tests {
		tt.config.HTTP = "127.0.0.1:0"
		c, err := ListenHTTP(tt.config, 8)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if got := c.exempt(netip.MustParseAddr(tt.addr)); got != tt.want {
			t.Errorf("%s with proxies %v, limit-loopback %v: exempt is %v, want %v", tt.addr, proxies, tt.config.LimitLoopback, got, tt.want)
		}
	}
}

func TestHTTP2StreamsAreLimitedPerConnection(t *testing.T) {
	t.Parallel()
	cert, _, _ := selfSigned(t)
	c, gate := startWrappedServer(t, 8, true, func(l net.Listener) net.Listener { return tls.NewListener(l, cert.TLSConfig()) })
	defer close(gate)
	client := http.Client{Transport: &http.Transport{
		ForceAttemptHTTP2: true,
		HTTP2:             &http.HTTP2Config{StrictMaxConcurrentRequests: true},
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
	}}

	ask := func(ctx context.Context) error {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+c.Addr().String()+"/wait", nil)
		if err != nil {
			t.Fatal(err)
		}
		res, err := client.Do(r) // returns once the response headers arrive
		if err == nil {
			t.Cleanup(func() { res.Body.Close() })
		}
		return err
	}

	for range MaxStreamsPerConnection {
		if err := ask(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond) // only a timeout can show that the request blocks
	defer cancel()
	if err := ask(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("one more request: got %v, want it to wait", err)
	}
	if open, _, _ := c.ConnectionCounts(); open != 1 {
		t.Errorf("%d connections, want 1", open)
	}
}

// The server must announce a small maximum frame size. Each connection keeps a buffer as large as the largest frame, and Go's
// default maximum is 1 MiB.
func TestHTTP2FrameSizeIsLimited(t *testing.T) {
	t.Parallel()
	cert, _, _ := selfSigned(t)
	c, gate := startWrappedServer(t, 8, true, func(l net.Listener) net.Listener { return tls.NewListener(l, cert.TLSConfig()) })
	defer close(gate)
	conn, err := tls.Dial("tcp", c.Addr().String(), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if err := conn.SetDeadline(time.Now().Add(ioTimeout)); err != nil {
		t.Fatal(err)
	}

	// Send the client's preface, and read the server's SETTINGS frame: a header of 9 bytes, and 6 bytes for each setting.
	const emptySettings = "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	if _, err := io.WriteString(conn, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"+emptySettings); err != nil {
		t.Fatal(err)
	}

	head := make([]byte, len(emptySettings))
	if _, err := io.ReadFull(conn, head); err != nil {
		t.Fatal(err)
	}
	settings := make([]byte, int(head[1])<<8|int(head[2]))
	if _, err := io.ReadFull(conn, settings); err != nil {
		t.Fatal(err)
	}

	longest := uint32(16 << 10) // the default (RFC 9113, section 6.5.2)
	for ; len(settings) >= 6; settings = settings[6:] {
		if binary.BigEndian.Uint16(settings) == 5 { // SETTINGS_MAX_FRAME_SIZE
			longest = binary.BigEndian.Uint32(settings[2:])
		}
	}
	if longest != MaxFrame {
		t.Errorf("the longest frame has %d bytes, want %d", longest, MaxFrame)
	}
}

// A node calls CloseActiveConnections so that stalled clients cannot delay a change to the node's state.
func TestClosingActiveConnectionsLeavesIdleOnesOpen(t *testing.T) {
	t.Parallel()
	c, gate := startLimitedServer(t, 100, true)
	defer close(gate)
	idle := connect(t, c, "127.0.0.1", "")
	busy := connect(t, c, "127.0.0.1", "/wait")
	c.CloseActiveConnections()
	if _, err := io.Copy(io.Discard, busy); err != nil && !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("reading the busy connection: got %v, want EOF or a reset", err)
	}
	if !idle.isAnswered(t, "/") {
		t.Error("a connection without a request was closed, too")
	}
}

// An IPv6 /48 contains 65,536 networks. Its clients must not be able to take all of the server's connections.
func TestConnectionsAreLimitedPerIPv6Site(t *testing.T) {
	t.Parallel()

	// A /48 gets wire.SiteShares times the per-address limit, but at most half of the total limit.
	for most, share := range map[int]int{8192: MaxConnectionsPerAddress * wire.SiteShares, 512: 256} {
		c := limitConnections(nil, most, nil)
		from := func(format string, i int) *connection {
			return &connection{of: c, from: origins(netip.MustParseAddr(fmt.Sprintf(format, i)))}
		}

		// Add connections until one hits a limit. crowdFor returns nil while there is room.
		admitted := 0
		for ; c.crowdFor(from("2001:db8:1:%x::1", admitted)) == nil; admitted++ {
			c.add(from("2001:db8:1:%x::1", admitted))
		}
		if admitted != share {
			t.Errorf("of %d places a /48 gets %d, want %d", most, admitted, share)
		}

		for _, other := range []string{"2001:db8:2:%x::1", "192.0.2.%d"} {
			if c.crowdFor(from(other, 1)) != nil {
				t.Errorf("of %d places none is left for %s", most, other)
			}
		}

		for n := range c.open {
			c.remove(n)
		}
		if len(c.from) > 0 {
			t.Errorf("%d groups are left when all connections are closed", len(c.from))
		}
	}
}
