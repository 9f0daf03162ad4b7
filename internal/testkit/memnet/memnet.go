// Package memnet is an in-memory loopback network for servers and clients inside a synctest bubble. A goroutine that blocks on a
// real socket keeps the bubble's clock from advancing; one that blocks on this network does not.
//
// Its connections behave like TCP connections: they have buffers, deadlines and CloseWrite. Addresses are never reused, so an
// address refuses connections permanently once its listener is closed.
package memnet

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

var (
	listeners sync.Map // by address
	lastPort  atomic.Uint32
)

type listener struct {
	addr    *net.TCPAddr
	dialled chan net.Conn
	closing sync.Once
	closed  chan struct{}
}

// Listen returns a listener on a new loopback address. Only this package can dial it.
func Listen() net.Listener {
	n := lastPort.Add(1)
	addr := &net.TCPAddr{IP: net.IPv4(127, 255, byte(n>>15), 1), Port: 1<<15 + int(n%(1<<15))}
	l := &listener{addr: addr, dialled: make(chan net.Conn, 1024), closed: make(chan struct{})}
	listeners.Store(addr.String(), l)
	return l
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.dialled:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.closing.Do(func() {
		listeners.Delete(l.addr.String())
		close(l.closed)
	})
	l.dropBacklog()
	return nil
}

// dropBacklog closes the connections that were not accepted.
func (l *listener) dropBacklog() {
	for {
		select {
		case c := <-l.dialled:
			c.Close()
		default:
			return
		}
	}
}

// Dial connects from 127.0.0.1. It has the signature of net.Dialer.DialContext.
func Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return DialFrom(ctx, net.IPv4(127, 0, 0, 1), address)
}

// DialFrom is like Dial, but connects from the given source address, which need not be a loopback address.
func DialFrom(ctx context.Context, sourceIP net.IP, address string) (net.Conn, error) {
	found, ok := listeners.Load(address)
	if !ok {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}

	l := found.(*listener)
	local := &net.TCPAddr{IP: sourceIP, Port: 1}
	there := newPipe()
	back := newPipe()
	select {
	case l.dialled <- &conn{in: there, out: back, local: l.addr, remote: local}:
	case <-ctx.Done():
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
	}

	select {
	case <-l.closed:
		l.dropBacklog()
	default:
	}
	return &conn{in: back, out: there, local: local, remote: l.addr}, nil
}

// Transport returns an HTTP transport that dials this package's listeners. Its idle connections close when their servers do.
func Transport() *http.Transport { return &http.Transport{DialContext: Dial} }

// Serve serves handler until t ends, or until the server is closed. Clients need Transport.
func Serve(t testing.TB, handler http.Handler) *httptest.Server {
	s := &httptest.Server{Listener: Listen(), Config: &http.Server{Handler: handler}}
	s.Start()
	t.Cleanup(s.Close)
	return s
}
