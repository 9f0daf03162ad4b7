package peer

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

// layer is a net.Listener for the authenticated connections of one kind: Raft, or calls (RPCs) between nodes. The two layers
// share the mesh's TLS port, and each receives its connections on the conns channel. Safe for concurrent use.
type layer struct {
	mesh  *Mesh
	kind  kind
	conns chan net.Conn
	done  chan struct{}
	ended bool // guarded by mesh.mu
}

// openLayer opens a layer, and closes the previous layer of the same kind. If the mesh is closed, it returns a closed
// layer.
func (m *Mesh) openLayer(k kind) *layer {
	l := &layer{mesh: m, kind: k, conns: make(chan net.Conn), done: make(chan struct{})}

	m.mu.Lock()
	previous := m.layers[k]
	m.mu.Unlock()
	if previous != nil {
		previous.Close()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		l.end()
		return l
	}
	m.layers[k] = l
	close(m.opened) // wakes the connections in awaitLayer
	m.opened = make(chan struct{})
	return l
}

// The method end closes l.done, unless that channel is already closed. The caller holds mesh.mu.
func (l *layer) end() {
	if !l.ended {
		l.ended = true
		close(l.done)
	}
}

// Accept waits for the next connection. After Close of the layer or of the mesh, the error is net.ErrClosed.
func (l *layer) Accept() (net.Conn, error) {
	// Check l.done first. If the layer is closed while a connection is ready, a single select would choose between the two cases
	// at random.
	select {
	case <-l.done:
		return nil, net.ErrClosed
	default:
	}
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close closes the layer. Closing a Raft layer also closes all its connections. RPC connections stay open, because the HTTP
// server may still be responding on them.
func (l *layer) Close() error {
	l.mesh.mu.Lock()
	l.end()
	if l.mesh.layers[l.kind] == l {
		delete(l.mesh.layers, l.kind)
	}
	var owned []*link
	for link := range l.mesh.links {
		if link.owner == l {
			owned = append(owned, link)
		}
	}
	l.mesh.mu.Unlock()

	for _, link := range owned {
		link.Close()
	}
	return nil
}

// Addr returns the layer's address as NAME=HOST:PORT (see RaftAddress), because Raft advertises it to other nodes. HOST is the
// bound address. Other nodes may be unable to reach that address, for example if it is 0.0.0.0.
func (l *layer) Addr() net.Addr { return address(RaftAddress(l.mesh.config.Name, l.mesh.Addr())) }

// address is a net.Addr of the form NAME=HOST:PORT.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

// raftLayer is a layer that also dials. It implements raft.StreamLayer.
type raftLayer struct{ *layer }

// Dial opens a Raft connection to another node, whose address must be in the form that RaftAddress returns. If timeout is 0,
// Config.DialTimeout applies.
func (l raftLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	name, hostport, err := parseRaftAddress(string(to))
	if err != nil {
		return nil, fmt.Errorf("dial Raft: %w", err)
	}

	if timeout <= 0 {
		timeout = l.mesh.config.DialTimeout
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := l.mesh.dial(ctx, name, hostport, kindRaft, l.layer)
	if err != nil {
		return nil, err
	}
	return conn, nil
}
