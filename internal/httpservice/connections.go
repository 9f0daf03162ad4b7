package httpservice

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry/wire"
)

// Limits of the public address (docs/reference/limits.md, Budgets).
const (
	MaxConnections           = 4096
	MaxConnectionsPerAddress = 256
	MaxStreamsPerConnection  = 100      // concurrent requests on one HTTP/2 connection
	MaxFrame                 = 16 << 10 // bytes of one HTTP/2 frame; a connection keeps a buffer of that size
)

// LimitedListener is the public listener. It limits the number of open connections, in total and per address. A new connection
// that exceeds a limit replaces the one that has been idle longest. If no connection is idle, the new one is closed.
type LimitedListener struct {
	net.Listener
	most, share int
	exempt      func(netip.Addr) bool // reports whether an address is exempt from the per-address limit
	opened      time.Time

	mu      sync.Mutex // guards the fields below
	open    map[*connection]struct{}
	from    map[netip.Prefix]map[*connection]struct{} // the connections, grouped by address and by IPv6 /48
	gaveWay uint64                                    // connections closed to make room for a new one
	refused uint64                                    // new connections closed for lack of room
}

// tcpConn has the methods of *net.TCPConn that http.Server uses.
type tcpConn interface {
	net.Conn
	io.ReaderFrom
	CloseWrite() error
}

type connection struct {
	tcpConn

	of        *LimitedListener
	from      []netip.Prefix
	answering atomic.Int32 // requests in progress, counted from the arrival of their headers
	waits     atomic.Int64 // when the connection last became idle, in ns since LimitedListener.opened
}

// limitConnections wraps the public listener and limits it to maxConns connections. exempt reports whether an address is exempt
// from the per-address limit.
func limitConnections(l net.Listener, maxConns int, exempt func(netip.Addr) bool) *LimitedListener {
	return &LimitedListener{
		Listener: l, most: maxConns, share: min(MaxConnectionsPerAddress, maxConns/4), exempt: exempt, opened: time.Now(),
		open: map[*connection]struct{}{}, from: map[netip.Prefix]map[*connection]struct{}{},
	}
}

func (c *LimitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := c.Listener.Accept()
		if err != nil {
			return nil, err
		}

		n, away := c.admit(conn.(tcpConn))
		if away != nil {
			away.tcpConn.Close()
		}
		if n != nil {
			return n, nil
		}
		conn.Close()
	}
}

// admit registers conn and returns its wrapper, or nil if there is no room. If admit had to evict an idle connection to make
// room, it returns that connection as "away", and the caller must close it.
func (c *LimitedListener) admit(conn tcpConn) (n, away *connection) {
	addr := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone("")
	n = &connection{tcpConn: conn, of: c}
	if !c.exempt(addr) {
		n.from = origins(addr)
	}
	n.waits.Store(int64(time.Since(c.opened)))

	c.mu.Lock()
	defer c.mu.Unlock()
	if crowd := c.crowdFor(n); crowd != nil {
		away = longestWaiting(crowd)
		if away == nil {
			c.refused++
			return nil, nil
		}
		c.gaveWay++
		c.remove(away)
	}
	c.add(n)
	return n, away
}

// add records n as an open connection. The caller of add or remove must hold c.mu.
func (c *LimitedListener) add(n *connection) {
	c.open[n] = struct{}{}
	for _, group := range n.from {
		if c.from[group] == nil {
			c.from[group] = map[*connection]struct{}{}
		}
		c.from[group][n] = struct{}{}
	}
}

// origins returns the prefixes whose connection limits apply to addr: the client's own prefix and, for IPv6, the enclosing /48.
func origins(addr netip.Addr) []netip.Prefix {
	from := limit.ClientSourceOf(addr)
	if from.Site.IsValid() {
		return []netip.Prefix{from.Address, from.Site}
	}
	return []netip.Prefix{from.Address}
}

// crowdFor returns nil if n fits within all connection limits. Otherwise it returns the group of connections that is full: those
// from n's address, those from n's /48, or all connections. One of them must be evicted to admit n. The caller must hold c.mu.
func (c *LimitedListener) crowdFor(n *connection) map[*connection]struct{} {
	share := c.share
	for _, group := range n.from {
		if own := c.from[group]; len(own) >= share {
			return own
		}
		share = min(share*wire.SiteShares, c.most/2)
	}
	if len(c.open) >= c.most {
		return c.open
	}
	return nil
}

func (c *LimitedListener) remove(n *connection) {
	delete(c.open, n)
	for _, group := range n.from {
		delete(c.from[group], n)
		if len(c.from[group]) == 0 {
			delete(c.from, group)
		}
	}
}

// enoughWaiting is how many idle connections longestWaiting samples. Sampling keeps the CPU cost low during a flood of new
// connections. Because map iteration order is random, a sample still finds one of the oldest connections, even among thousands.
const enoughWaiting = 64

// longestWaiting samples the idle connections, and returns the one that has been idle longest. It returns nil if none is idle.
func longestWaiting(all map[*connection]struct{}) (longest *connection) {
	looked := 0
	for n := range all {
		if n.answering.Load() > 0 {
			continue
		}
		if longest == nil || n.waits.Load() < longest.waits.Load() {
			longest = n
		}
		looked++
		if looked == enoughWaiting {
			break
		}
	}
	return longest
}

// CloseActiveConnections closes the connections that have a request in progress.
func (c *LimitedListener) CloseActiveConnections() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := range c.open {
		if n.answering.Load() > 0 {
			n.tcpConn.Close()
		}
	}
}

// ConnectionCounts returns how many connections are open, how many were closed to make room, and how many were refused.
func (c *LimitedListener) ConnectionCounts() (open int, evicted, refused uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open), c.gaveWay, c.refused
}

func (n *connection) Close() error {
	n.of.mu.Lock()
	n.of.remove(n)
	n.of.mu.Unlock()
	return n.tcpConn.Close()
}

type connectionKey struct{}

// ConfigureServer sets up s to serve this listener. The server then tracks which connections have a request in progress, and
// limits HTTP/2 streams and frame sizes.
func (c *LimitedListener) ConfigureServer(s *http.Server) {
	next := s.Handler
	s.HTTP2 = &http.HTTP2Config{MaxConcurrentStreams: MaxStreamsPerConnection, MaxReadFrameSize: MaxFrame}
	s.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		if t, ok := conn.(*tls.Conn); ok {
			conn = t.NetConn()
		}
		return context.WithValue(ctx, connectionKey{}, conn)
	}

	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := r.Context().Value(connectionKey{}).(*connection)
		n.answering.Add(1)
		defer func() {
			n.waits.Store(int64(time.Since(c.opened)))
			n.answering.Add(-1)
		}()
		next.ServeHTTP(w, r)
	})
}
