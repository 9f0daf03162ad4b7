package peer

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/pemfile"
)

// Mesh is a node's peer port and all of its connections to other nodes. The port carries two kinds of traffic over mutual
// TLS: Raft, and calls (RPCs). Each kind has its own net.Listener, called a layer. Safe for concurrent use.
type Mesh struct {
	config    Config
	log       *slog.Logger
	network   network
	listener  net.Listener
	identity  atomic.Pointer[identity]
	refusals  *limit.TokenBuckets[string] // rate-limits log lines about rejected connections, per host
	outsiders sync.Map                    // maps a non-member's name to the time.Time of its first rejection
	done      chan struct{}               // closed by Close
	running   sync.WaitGroup

	// These fields feed the health checks in health.go.
	reloadFails      atomic.Bool               // the certificate files cannot be read, or were refused
	reached          atomic.Bool               // another node has connected
	remoteDialFailed atomic.Pointer[time.Time] // when a dial to another machine last failed

	reloading sync.Mutex             // guards the next two fields
	seen      pemfile.ChangeDetector // the certificate files as last read, whether accepted or not
	refused   bool                   // the files were rejected when they were last read

	mu      sync.Mutex // guards the fields below; never held during I/O
	closed  bool
	links   map[*link]struct{}
	count   map[kind]int    // number of links of each kind
	pending pendingConns    // the links that are not yet authenticated
	layers  map[kind]*layer // the open layers
	opened  chan struct{}   // closed and replaced when a layer is opened

	unlinked map[string]time.Time // by member name: when a connection from that member last closed; guarded by mu
}

// kind is the purpose of a connection. For an authenticated incoming connection, the value is the first byte that the dialler
// sent.
type kind byte

const (
	kindRaft  kind = 'R'
	kindCalls kind = 'C'
	kindNew   kind = 0 // a link that was accepted, but is not yet authenticated
	kindOut   kind = 1 // a link that this node dialled (MaxConns does not apply)
)

func (k kind) String() string {
	switch k {
	case kindRaft:
		return "Raft"
	case kindCalls:
		return "calls"
	case kindNew:
		return "handshakes"
	case kindOut:
		return "dialled"
	}
	return fmt.Sprintf("byte 0x%02x", byte(k))
}

// link is the TCP connection beneath a TLS connection. The mesh tracks it until it is closed.
type link struct {
	net.Conn
	mesh *Mesh

	// Guarded by mesh.mu:
	kind   kind
	owner  *layer // the Raft layer whose Close also closes this link, or nil
	member string // the authenticated member's name; empty for a dialled link

	// An unauthenticated link belongs to three nested eviction groups (see pendingConns). This field points to their shared size
	// counters, from the widest group to the narrowest.
	groups [3]*int

	peerCert peerCert // set after the TLS handshake
}

// Close closes the connection and removes it from the mesh.
func (l *link) Close() error {
	l.mesh.mu.Lock()
	if _, ok := l.mesh.links[l]; ok {
		delete(l.mesh.links, l)
		l.mesh.count[l.kind]--
		l.mesh.pending.remove(l)
		if l.member != "" {
			l.mesh.unlinked[l.member] = time.Now()
		}
	}
	l.mesh.mu.Unlock()
	return l.Conn.Close()
}

// Open loads and checks the node's certificate, key and CA files, binds the port, and starts accepting connections. The error
// says which setting or file is wrong, and what was expected. If the files appear to be in the middle of a renewal, Open waits a
// few seconds.
func Open(c Config) (*Mesh, error) {
	listen := net.ListenConfig{KeepAliveConfig: keepAlive()}
	dialer := net.Dialer{KeepAliveConfig: keepAlive()}
	return openOn(network{listen.Listen, dialer.DialContext}, c)
}

// A network holds the functions that open the TCP listener and dial connections. Tests replace them.
type network struct {
	listen func(ctx context.Context, network, address string) (net.Listener, error)
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

func openOn(n network, c Config) (*Mesh, error) {
	c.setDefaults()
	if err := checkName(c.Name); err != nil {
		return nil, err
	}

	m := &Mesh{
		config: c, log: c.Log, network: n, done: make(chan struct{}),
		links: map[*link]struct{}{}, count: map[kind]int{}, layers: map[kind]*layer{}, opened: make(chan struct{}),
		pending:  pendingConns{limit: c.MaxHandshakes, from: map[netip.Addr]*addrCounts{}, known: map[memberKey]netip.Addr{}},
		unlinked: map[string]time.Time{}, refusals: newRefusalLimit(),
	}
	if err := m.loadFirstIdentity(); err != nil {
		return nil, err
	}

	var err error
	if m.listener, err = n.listen(context.Background(), "tcp", c.Listen); err != nil {
		return nil, fmt.Errorf("node-listen: %w", err)
	}
	m.running.Go(m.accept)
	return m, nil
}

// Addr returns the host:port that the mesh is bound to.
func (m *Mesh) Addr() string { return m.listener.Addr().String() }

// OpenRaftStreamLayer returns a stream layer for a raft.NetworkTransport. Its Dial expects addresses from RaftAddress. Closing
// the layer closes its connections, both accepted and dialled.
//
// This method may be called again when Raft restarts. It then closes the previous layer, if that is still open. While no layer is
// open, other nodes' connections wait up to openWait, and are then rejected with a reason.
func (m *Mesh) OpenRaftStreamLayer() raft.StreamLayer { return raftLayer{m.openLayer(kindRaft)} }

// OpenRPCListener returns a listener for the http.Server that serves other nodes' calls, which use HTTP/1.1. Each connection is a
// *tls.Conn that has completed its handshake.
//
// Closing the listener does not close accepted connections, because the server may still be responding on them. OpenRPCListener
// may be called again, and then closes the previous listener.
func (m *Mesh) OpenRPCListener() net.Listener { return m.openLayer(kindCalls) }

// RemoteNodeName returns the name of the node at the other end of an accepted connection, from its verified
// certificate. It returns "" for a connection that is not from a Mesh. It is meant for
// http.Server.ConnContext.
func RemoteNodeName(conn net.Conn) string {
	t, ok := conn.(*tls.Conn)
	if !ok {
		return ""
	}

	state := t.ConnectionState()
	if len(state.VerifiedChains) == 0 || len(state.PeerCertificates[0].DNSNames) == 0 {
		return ""
	}
	return state.PeerCertificates[0].DNSNames[0]
}

// Close closes the port, both listeners and every connection, and waits for the mesh's goroutines. Callers that still use its
// connections get errors. Calling Close again has no further effect.
func (m *Mesh) Close() error {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		m.running.Wait()
		return nil
	}
	m.closed = true
	close(m.done)
	links := slices.Collect(maps.Keys(m.links))
	for _, l := range m.layers {
		l.end()
	}
	clear(m.layers)
	m.mu.Unlock()

	err := m.listener.Close()
	for _, l := range links {
		l.Close()
	}
	m.running.Wait()
	return err
}

var errFull = cause.TooManyConnections.Errorf("too many connections")

// add starts to track a connection. After an error, the caller must close conn. If add evicts an unauthenticated connection to
// make room, it returns that connection, and the caller must close it.
func (m *Mesh) add(conn net.Conn, k kind, owner *layer) (l, evicted *link, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || owner != nil && owner.ended {
		return nil, nil, net.ErrClosed
	}

	l = &link{Conn: conn, mesh: m, kind: k, owner: owner}
	m.links[l] = struct{}{}
	m.count[k]++
	if k == kindNew {
		evicted = m.pending.add(l)
	}
	return l, evicted, nil
}

// assign moves an authenticated connection to the layer of kind k. If that layer is not open, assign returns an error and a
// channel. The channel is closed when the next layer opens, so the caller may wait for that and try again.
func (m *Mesh) assign(l *link, k kind) (to *layer, opened <-chan struct{}, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	to = m.layers[k]
	if _, listed := m.links[l]; !listed {
		return nil, nil, net.ErrClosed
	}
	switch {
	case to == nil:
		return nil, m.opened, cause.NotAccepting.Errorf("node %s is not accepting connections for %s at the moment", m.config.Name, k)
	case m.count[k] >= m.config.MaxConns:
		return nil, nil, fmt.Errorf("%w: node %s has %d connections for %s, which is its limit", errFull, m.config.Name, m.count[k], k)
	}

	m.count[l.kind]--
	l.kind = k
	m.count[k]++
	if k == kindRaft {
		l.owner = to
	}
	return to, nil, nil
}
