package peer

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/dcann/dcann/internal/cause"
)

// This file is the accepting side of a connection between two nodes. After the mutual TLS handshake, the dialler sends one byte
// for the kind of connection: Raft, or calls (RPCs). The accepting side replies with one byte, and hands the connection to the
// matching layer. A layer is the net.Listener of Raft or of the HTTP server.
//
// A link is the TCP connection beneath TLS. The number of unauthenticated links is limited, so a new link may evict an older one.

// The acceptor's replies to the dialler's first byte.
const (
	answerYes = '+'
	answerNo  = '-' // a length byte and the reason follow this byte
)

// acceptPause is how long the mesh waits after a failed accept. The usual cause is too many open files.
const acceptPause = 50 * time.Millisecond

// accept accepts connections until the mesh closes. It never blocks on a peer: each connection gets its own goroutine.
func (m *Mesh) accept() {
	for {
		raw, err := m.listener.Accept()
		if err != nil {
			select {
			case <-m.done:
				return
			case <-time.After(acceptPause):
			}
			m.logRefusal(m.listener.Addr(), "", err)
			continue
		}

		l, evicted, err := m.add(raw, kindNew, nil) // no layer owns the connection yet
		if err != nil {
			raw.Close()
			m.logRefusal(raw.RemoteAddr(), "", err)
			continue
		}
		if evicted != nil {
			evicted.Close()
			m.logRefusal(evicted.RemoteAddr(), "", errEvicted)
		}

		m.running.Go(func() { m.serveConn(l) })
	}
}

// serveConn authenticates an accepted connection and hands it to the requested listener (Raft or RPC), or closes it.
func (m *Mesh) serveConn(l *link) {
	timeout := time.NewTimer(m.config.HandshakeTimeout)
	defer timeout.Stop()

	if err := prepare(l, time.Now().Add(m.config.HandshakeTimeout)); err != nil {
		l.Close()
		return
	}

	config := m.identity.Load().tlsConfig()
	// This hook only records that the ClientHello has arrived. When the mesh must evict a connection, it can then tell idle
	// connections from those that have started a handshake.
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.pending.startedHandshake(l)
		return nil, nil // nil keeps the current config
	}
	conn := tls.Server(l, config)
	name, target, err := m.handshake(l, conn)
	if err != nil {
		// Close the TCP connection directly. Closing the TLS connection could block until the peer reads the last bytes.
		l.Close()
		if !errors.Is(err, net.ErrClosed) { // ErrClosed means that this node closed the connection, and has logged why
			m.logRefusal(l.RemoteAddr(), name, err)
		}
		return
	}

	select {
	case target.conns <- conn:
		return
	case <-target.done:
	case <-m.done:
	case <-timeout.C:
		reason := fmt.Errorf("the %s connection was not accepted within %s", target.kind, m.config.HandshakeTimeout)
		m.logRefusal(l.RemoteAddr(), name, reason)
	}
	l.Close()
}

// isHangUp reports whether the peer closed the connection without a TLS alert. A peer that rejects a certificate would send an
// alert.
func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || cause.Of(err) == cause.ConnectionReset
}

// handshake runs the TLS handshake, reads the byte that states the connection's kind, and replies. If the TLS handshake succeeds,
// the peer's name is returned even when a later step fails.
func (m *Mesh) handshake(l *link, conn *tls.Conn) (name string, target *layer, err error) {
	err = conn.Handshake()
	if cause.Of(err) == cause.Timeout {
		return "", nil, fmt.Errorf("the peer did not finish the TLS handshake within %s: %w", m.config.HandshakeTimeout, err)
	}
	if isHangUp(err) {
		return "", nil, fmt.Errorf("the peer closed the connection during the TLS handshake, as a TCP health check "+
			"or a stopping node does: %w", err)
	}
	if err != nil {
		return "", nil, fmt.Errorf("expected TLS 1.3 with a certificate signed by %s: %w", m.config.CA, err)
	}

	name = RemoteNodeName(conn)
	if err := checkName(name); err != nil {
		return name, nil, fmt.Errorf("the certificate's first DNS name is not a valid node name: %w", err)
	}
	m.rememberPeerCert(l, conn, x509.ExtKeyUsageClientAuth)
	if name != m.config.Name { // a sole voter also connects to itself
		m.reached.Store(true)
	}

	var first [1]byte
	_, err = io.ReadFull(conn, first[:])
	if isHangUp(err) {
		return name, nil, routineRefusal{fmt.Errorf("the peer left after the TLS handshake, as a stopping node does: %w", err)}
	}
	if err != nil {
		return name, nil, fmt.Errorf("the peer sent no data within %s: %w", m.config.HandshakeTimeout, err)
	}
	target, err = m.authorize(l, name, kind(first[0]))
	if err != nil {
		// Best effort: if the reason does not arrive, the dialler still sees the connection close.
		_, _ = conn.Write(encodeRefusal(err))
		return name, nil, err
	}

	if _, err := conn.Write([]byte{answerYes}); err != nil {
		return name, nil, fmt.Errorf("answer: %w", err)
	}
	if err := conn.SetDeadline(time.Time{}); err != nil {
		return name, nil, err
	}
	return name, target, nil
}

// authorize checks that the named node may connect, and that k is a known kind of connection. It returns the listener for that
// kind.
func (m *Mesh) authorize(l *link, name string, k kind) (*layer, error) {
	if !m.config.Admit(name) {
		return nil, m.refuseOutsider(name, k)
	}
	m.outsiders.Delete(name)

	m.noteMember(l, name) // from here on, the link cannot be evicted
	if k != kindRaft && k != kindCalls {
		return nil, fmt.Errorf("the peer sent the first byte 0x%02x, expected 'R' for Raft or 'C' for calls", byte(k))
	}
	return m.awaitLayer(l, k)
}

// awaitLayer assigns a connection to the listener for kind k. If that listener is not open yet, awaitLayer waits up to openWait.
func (m *Mesh) awaitLayer(l *link, k kind) (*layer, error) {
	timeout := time.NewTimer(min(openWait, m.config.HandshakeTimeout/2))
	defer timeout.Stop()
	for {
		target, opened, err := m.assign(l, k)
		if opened == nil { // no need to wait: the connection was assigned or permanently rejected
			return target, err
		}
		select {
		case <-opened:
		case <-timeout.C:
			return nil, err
		case <-m.done:
			return nil, err
		}
	}
}

// encodeRefusal returns answerNo followed by the reason, truncated to 255 bytes. If the error has a cause code, the reason begins
// with that code.
func encodeRefusal(reason error) []byte {
	text := reason.Error()
	if why := cause.Of(reason); why != "" {
		text = string(why) + ": " + text
	}
	text = text[:min(len(text), 255)]
	return append([]byte{answerNo, byte(len(text))}, text...)
}

// prepare sets the deadline for the handshake and the first bytes. It also sets UserTimeout on the socket.
func prepare(l *link, deadline time.Time) error {
	if err := SetTCPUserTimeout(l, UserTimeout); err != nil {
		return err
	}
	return l.SetDeadline(deadline)
}

// SetTCPUserTimeout overrides the TCP_USER_TIMEOUT of one Mesh connection. It ignores connections that do not come from a Mesh.
func SetTCPUserTimeout(conn net.Conn, timeout time.Duration) error {
	switch conn := conn.(type) {
	case *tls.Conn:
		return SetTCPUserTimeout(conn.NetConn(), timeout)
	case *link:
		if tcp, ok := conn.Conn.(*net.TCPConn); ok {
			return setUserTimeout(tcp, timeout)
		}
	}
	return nil
}
