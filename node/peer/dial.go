package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/peerrpc"
)

// This file is the dialling side of a connection between two nodes. After the mutual TLS handshake, the dialler sends one byte
// for the kind of connection: Raft, or calls (RPCs). The other node replies with '+', or with '-' and a reason. A link is the TCP
// connection beneath TLS, and a layer is the listener for the connections of one kind.

// callIdleTimeout is how long an idle RPC connection stays open.
const callIdleTimeout = 90 * time.Second

// maxAnswerHeader is the maximum size of a response's HTTP header, in bytes.
const maxAnswerHeader = 64 << 10

// dial connects to the named node at hostport, and verifies that node's name. If owner is not nil, closing that layer also closes
// the connection. Every error names the node and the address.
func (m *Mesh) dial(ctx context.Context, name, hostport string, k kind, owner *layer) (*tls.Conn, error) {
	conn, err := m.connect(ctx, name, hostport, k, owner)
	if err != nil {
		return nil, &peerrpc.DialError{Name: name, Address: hostport, Err: err}
	}
	return conn, nil
}

func (m *Mesh) connect(ctx context.Context, name, hostport string, k kind, owner *layer) (*tls.Conn, error) {
	raw, err := m.network.dial(ctx, "tcp", hostport)
	if err != nil {
		m.noteFailedDial(err)
		return nil, err
	}
	l, _, err := m.add(raw, kindOut, owner)
	if err != nil {
		raw.Close()
		return nil, err
	}

	// Record the peer's address before the handshake. A node reserves handshake slots for its members' addresses, so that a flood
	// of unauthenticated connections cannot lock members out. If the address were recorded only after a successful handshake, two
	// nodes that are both flooded might never complete one.
	m.noteMember(l, name)

	// If ctx is cancelled, close the connection at once and do not wait for the deadline.
	stop := context.AfterFunc(ctx, func() { l.Close() })
	conn, err := m.clientHandshake(ctx, l, name, k)
	if !stop() { // ctx ended, and the connection is being closed
		err = errors.Join(context.Cause(ctx), err)
	}
	if err != nil {
		l.Close()
		return nil, err
	}
	return conn, nil
}

// clientHandshake runs the TLS handshake, sends the connection's kind, and reads the acceptor's reply.
func (m *Mesh) clientHandshake(ctx context.Context, l *link, name string, k kind) (*tls.Conn, error) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(m.config.DialTimeout)
	}
	if err := prepare(l, deadline); err != nil {
		return nil, err
	}

	config := m.identity.Load().tlsConfig()
	config.ServerName = name
	// crypto/tls also accepts a wildcard certificate, which would match any node. Require the exact name.
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if names := state.PeerCertificates[0].DNSNames; !slices.Contains(names, name) {
			return fmt.Errorf("the peer's certificate is for %s, not for the node that was dialled", quoted(names))
		}
		return nil
	}

	conn := tls.Client(l, config)
	err := conn.HandshakeContext(ctx)
	if cause.Of(err) == cause.Timeout {
		return nil, fmt.Errorf("the peer did not finish the TLS handshake in time: %w", err)
	}
	if isHangUp(err) {
		return nil, fmt.Errorf("the peer closed the connection during the TLS handshake, as a stopping node "+
			"or a proxy without a server does: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("the TLS handshake failed (expected TLS 1.3 with a certificate for %q signed by %s): %w",
			name, m.config.CA, err)
	}
	m.rememberPeerCert(l, conn, x509.ExtKeyUsageServerAuth)

	if _, err := conn.Write([]byte{byte(k)}); err != nil {
		return nil, err
	}
	if err := readAnswer(conn); err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(time.Time{})
}

// readAnswer reads the acceptor's reply. In TLS 1.3, this read is where a client learns that its certificate was rejected.
func readAnswer(conn io.Reader) error {
	var answer [1]byte
	if _, err := io.ReadFull(conn, answer[:]); err != nil {
		return fmt.Errorf("the peer did not accept this node: %w", err)
	}

	switch answer[0] {
	case answerYes:
		return nil
	case answerNo:
		if _, err := io.ReadFull(conn, answer[:]); err != nil {
			return fmt.Errorf("the peer refused the connection without a reason: %w", err)
		}
		reason := make([]byte, answer[0])
		if _, err := io.ReadFull(conn, reason); err != nil {
			return fmt.Errorf("the peer refused the connection without a reason: %w", err)
		}
		return decodeRefusal(string(reason))
	}
	return fmt.Errorf("the peer answered with byte 0x%02x, expected '+' (accepted) or '-' (refused)", answer[0])
}

// decodeRefusal parses a reason from encodeRefusal, with or without a leading cause code.
func decodeRefusal(reason string) error {
	code, text, _ := strings.Cut(reason, ": ")
	if cause.FromRemoteCode(code) == nil {
		text = reason
	}
	return cause.AttachRemoteCode(code, fmt.Errorf("it refused: %q", text))
}

// RoundTripper returns a RoundTripper for calls to other nodes. The host of a URL is the node's name, as in http://n2/path. The
// scheme is http, because the mesh does the TLS. addressOfNode returns the address at which a node listens, or false if the
// address is unknown.
//
// Connections are reused. At most CallsPerNode are open to one node, and further calls wait. Only the request's context limits
// how long a response may take.
func (m *Mesh) RoundTripper(addressOfNode func(name string) (hostport string, ok bool)) http.RoundTripper {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, hostport string) (net.Conn, error) {
			name, _, err := net.SplitHostPort(hostport) // hostport is the node's name, to which net/http has added a default port
			if err != nil {
				return nil, err
			}
			where, ok := addressOfNode(name)
			if !ok {
				return nil, cause.AddressUnknown.Errorf("the address of node %s is not known", name)
			}

			// net/http does not cancel a dial together with its request, since another request may use the connection.
			ctx, cancel := context.WithTimeout(ctx, m.config.DialTimeout)
			defer cancel()
			conn, err := m.dial(ctx, name, where, kindCalls, nil) // the link has no owner, because net/http closes it
			if err != nil {
				return nil, err // returning conn would wrap a nil *tls.Conn in a non-nil net.Conn
			}
			return conn, nil
		},
		DialTLSContext: func(context.Context, string, string) (net.Conn, error) {
			return nil, errors.New("calls between nodes must use URLs of the form http://NAME/path")
		},
		MaxConnsPerHost:        CallsPerNode,
		MaxIdleConnsPerHost:    CallsPerNode,
		IdleConnTimeout:        callIdleTimeout,
		MaxResponseHeaderBytes: maxAnswerHeader,
		DisableCompression:     true,
	}
}
