package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// This file connects package cluster to the other nodes. The mesh is the node's peer port and its mutual-TLS connections
// (package peer). It carries Raft's messages, and the calls (RPCs) between nodes, such as a forwarded write.

// flushInterval is the longest time between two flushes of the state. The interval is long because flushes are expensive: every
// fourth flush, however small, rewrites a whole level of tables. A long interval is safe, because the memtable size bounds how
// much must be replayed after a crash.
const flushInterval = 2 * time.Minute

// The "cluster" method returns the configuration for package cluster. Pass nil for "links" if no other node will be called: when
// the node runs alone, or when the configuration is only for validation, for Restore or for a forced Recover.
func (c Config) cluster(links peerrpc.Network) cluster.Config {
	k := cluster.Config{
		Settings: c.ClusterSettings, Dir: filepath.Join(c.Data, raftDir), Name: c.Name,
		LeaseTimeout: c.leaseTimeout(), Clock: c.Clock, FlushInterval: flushInterval,
	}
	k.ScrubEvery, k.RewriteEvery, k.EraseWithin = c.scrubTimes()

	if c.clustered() {
		k.Address = c.NodeAddress
		k.Nodes = c.Nodes
		k.Replica = c.Replica
		k.Net = links
		if links == nil {
			// A non-nil k.Net marks the node as clustered, so store a typed nil pointer. Its methods are never called.
			k.Net = (*mesh)(nil)
		}
	}

	if c.ConfigureCluster != nil {
		c.ConfigureCluster(&k)
	}
	return k
}

// Limits of calls between nodes.
const (
	raftTimeout  = 5 * time.Second  // the timeout for each Raft message, and for each 256 KiB of a snapshot
	maxNodeConns = 1024             // limit on accepted connections, separately for Raft and for calls
	raftPool     = 3                // idle Raft connections kept for each peer
	callTimeout  = 30 * time.Second // the timeout for reading the body of a call

	callHeaderTimeout  = 10 * time.Second
	callIdleTimeout    = 2 * time.Minute
	callMaxHeaderBytes = 8 << 10
)

// mesh implements peerrpc.Network with package peer. Raft's streams and the calls between nodes share one
// port with mutual TLS. The calls are HTTP requests.
type mesh struct {
	peer *peer.Mesh
	log  *slog.Logger
}

// openMesh opens the peer port, where the other nodes connect.
func openMesh(n *Node) (*peer.Mesh, error) {
	m, err := peer.Open(n.peerConfig())
	if err != nil {
		return nil, httpservice.ClassifyOpenError("node-listen "+n.config.NodeListen, err)
	}
	return m, nil
}

// peerConfig returns the settings of the peer port. Only nodes that are known to the cluster may connect. While this node is
// opening its data (n.current is nil), it has no member list yet, so every node with a valid certificate may connect. A
// connection alone gives no access: the cluster checks the sender on every call, and on every read from a Raft stream.
func (n *Node) peerConfig() peer.Config {
	c := n.config
	return peer.Config{
		Name: c.Name, Listen: c.NodeListen, Cert: c.NodeCert, Key: c.NodeKey, CA: c.NodeCA, Log: n.log, MaxConns: maxNodeConns,
		MaxHandshakes: n.descriptors.handshakes(),
		Admit: func(name string) bool {
			if s := n.current.Load(); s != nil {
				return s.cluster.IsKnownNode(name)
			}
			return true
		},
	}
}

// meshLinks implements peerrpc.Links: the connections of one open cluster to the other nodes. When the node reopens its
// data, it gets new meshLinks on the same mesh.
type meshLinks struct {
	mesh    *mesh
	address func(string) (string, bool) // returns the host:port of a node name

	// Forwarded writes have their own client. A write that waits for the leader must not delay control calls, such as the queries
	// for the leader and its commit index.
	control, writes *http.Client

	server       *http.Server
	served       chan struct{} // closed when the HTTP server has stopped
	runningCalls httpservice.HandlerTracker
	raft         *raftLayer
	acceptsRaft  func(from string) bool
}

// peerName is the context key for the authenticated name of the calling node.
type peerName struct{}

// Connect implements peerrpc.Network.
func (m *mesh) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	mux := http.NewServeMux()
	l := &meshLinks{
		mesh: m, address: address, served: make(chan struct{}),
		acceptsRaft: func(string) bool { return true },
		control:     &http.Client{Transport: m.peer.RoundTripper(address)},
		writes:      &http.Client{Transport: m.peer.RoundTripper(address)},
		server: &http.Server{
			Handler: mux, ReadHeaderTimeout: callHeaderTimeout, IdleTimeout: callIdleTimeout, MaxHeaderBytes: callMaxHeaderBytes,
			ErrorLog: slog.NewLogLogger(m.log.Handler(), slog.LevelDebug),
			ConnContext: func(ctx context.Context, c net.Conn) context.Context {
				return context.WithValue(ctx, peerName{}, peer.RemoteNodeName(c))
			},
		},
	}

	mux.HandleFunc("POST /call/{method}", func(w http.ResponseWriter, r *http.Request) {
		served := l.runningCalls.RunUnlessShutDown(func() { serveCall(w, r, answer) })
		if !served {
			httpservice.WriteError(w, http.StatusServiceUnavailable, "this node is shutting down", cause.Stopping)
		}
	})

	calls := m.peer.OpenRPCListener()
	go func() {
		defer close(l.served)
		if err := httpservice.Serve(l.server, calls); err != nil {
			m.log.Debug("node-to-node calls ended", "error", err)
		}
	}()
	return l, nil
}

// serveCall serves one call from another node.
func serveCall(w http.ResponseWriter, r *http.Request, answer peerrpc.Handler) {
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Now().Add(callTimeout))
	request, err := io.ReadAll(http.MaxBytesReader(w, r.Body, peerrpc.MaxMessageSize))
	// Clear the read deadline. If it expired during a slow call, the HTTP server would cancel the request.
	_ = control.SetReadDeadline(time.Time{})
	if err != nil {
		http.Error(w, "the request could not be read", http.StatusBadRequest)
		return
	}

	from, _ := r.Context().Value(peerName{}).(string)
	reply, err := answer(r.Context(), from, r.PathValue("method"), request)
	if err != nil {
		httpservice.WriteError(w, http.StatusBadRequest, err.Error(), cause.Of(err))
		return
	}

	w.Header().Set("Content-Type", "application/cbor")
	_, _ = w.Write(reply)
}

// GuardRaft implements peerrpc.RaftConnFilter.
func (l *meshLinks) GuardRaft(accepts func(from string) bool) { l.acceptsRaft = accepts }

// Transport implements peerrpc.Links.
func (l *meshLinks) Transport() (raft.Transport, error) {
	l.raft = &raftLayer{StreamLayer: l.mesh.peer.OpenRaftStreamLayer(), accepts: l.acceptsRaft, accepted: make(map[*acceptedConn]struct{})}
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		ServerAddressProvider: l, Stream: l.raft, MaxPool: raftPool, MaxRPCsInFlight: cluster.MaxRPCsInFlight,
		Timeout: raftTimeout, Logger: cluster.RaftLogger(l.mesh.log), MsgpackUseNewTimeFormat: true,
	}), nil
}

// ServerAddr implements raft.ServerAddressProvider.
func (l *meshLinks) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	address, ok := l.address(string(id))
	if !ok {
		return "", fmt.Errorf("the address of node %s is not known", id)
	}
	return raft.ServerAddress(peer.RaftAddress(string(id), address)), nil
}

// Call implements peerrpc.Links.
func (l *meshLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	client := l.control
	if method == peerrpc.MethodSubmit {
		client = l.writes
	}
	return post(ctx, client, name, method, request)
}

// The function post sends one call to the named node and returns the reply. If no connection was established, the error wraps
// peerrpc.ErrRequestNotSent. The caller then knows that a retry is safe.
func post(ctx context.Context, client *http.Client, name, method string, request []byte) ([]byte, error) {
	connected := false
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = true }})
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+name+"/call/"+method, bytes.NewReader(request))
	if err != nil {
		return nil, err
	}

	response, err := client.Do(r)
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err // drop the URL; the inner error already names the node
	}
	if err != nil && !connected {
		return nil, fmt.Errorf("%w: %w", peerrpc.ErrRequestNotSent, err)
	}
	if err != nil {
		return nil, err
	}

	defer response.Body.Close()
	reply, err := io.ReadAll(io.LimitReader(response.Body, peerrpc.MaxMessageSize+1))
	switch {
	case err != nil:
		return nil, err
	case len(reply) > peerrpc.MaxMessageSize:
		return nil, fmt.Errorf("the reply has more than %d bytes", peerrpc.MaxMessageSize)
	case response.StatusCode != http.StatusOK || !wire.IsMediaType(response.Header.Get("Content-Type"), "application/cbor"):
		refusal := cause.FromHTTPStatus(response.StatusCode).Errorf("status %d: %.200s", response.StatusCode, reply)
		return nil, cause.AttachRemoteCode(response.Header.Get(cause.HeaderName), refusal)
	}
	return reply, nil
}

// Probe implements peerrpc.AddressProber. It uses a connection of its own.
func (l *meshLinks) Probe(ctx context.Context, name, address, method string, request []byte) ([]byte, error) {
	client := &http.Client{Transport: l.mesh.peer.RoundTripper(func(string) (string, bool) { return address, true })}
	defer client.CloseIdleConnections()
	return post(ctx, client, name, method, request)
}

// Interrupt implements peerrpc.RaftReceiveInterrupter.
func (l *meshLinks) Interrupt() {
	if l.raft != nil {
		l.raft.interrupt()
	}
}

// raftLayer wraps Raft's stream layer. It tracks the accepted connections, so that the interrupt method can end them.
type raftLayer struct {
	raft.StreamLayer
	accepts func(from string) bool

	mu       sync.Mutex
	accepted map[*acceptedConn]struct{}
}

// acceptedConn is an incoming Raft connection. Close removes it from its layer.
type acceptedConn struct {
	net.Conn
	layer *raftLayer
	from  string // the name in the other node's certificate
}

// Accept implements net.Listener.
func (l *raftLayer) Accept() (net.Conn, error) {
	conn, err := l.StreamLayer.Accept()
	if err != nil {
		return nil, err
	}
	c := &acceptedConn{Conn: conn, layer: l, from: peer.RemoteNodeName(conn)}

	// Any of these connections may carry a snapshot, so each gets the snapshot's TCP timeout. It is safe to ignore a failure to
	// set the timeout: a snapshot transfer still works, but gives up sooner during a network outage.
	_ = peer.SetTCPUserTimeout(conn, peerrpc.SnapshotStallTimeout)

	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted[c] = struct{}{}
	return c, nil
}

// Read implements net.Conn. It checks the sender after the read, because the sender may have left the cluster during the read.
func (c *acceptedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && !c.layer.accepts(c.from) {
		return 0, io.EOF // on EOF, Raft closes the connection without logging anything
	}
	return n, err
}

// Close implements net.Conn.
func (c *acceptedConn) Close() error {
	c.layer.mu.Lock()
	delete(c.layer.accepted, c)
	c.layer.mu.Unlock()
	return c.Conn.Close()
}

// The method interrupt makes all reads from streams of other nodes fail. Raft then closes these streams.
func (l *raftLayer) interrupt() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.accepted {
		_ = c.SetReadDeadline(time.Unix(1, 0)) // a deadline in the past ends a blocked read
	}
}

// Close implements peerrpc.Links. The caller must close Raft's transport first.
func (l *meshLinks) Close() error {
	err := l.server.Close()
	<-l.served
	l.runningCalls.Shutdown()
	l.control.CloseIdleConnections()
	l.writes.CloseIdleConnections()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
