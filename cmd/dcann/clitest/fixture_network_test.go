package clitest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/outbound"
)

// memoryNetwork replaces sockets for the tests in virtual time, where real I/O would stop the clock. All tests share it,
// each with its own ports.
type memoryNetwork struct {
	mu        sync.Mutex
	listeners map[string]*memoryListener // by port, or by the path of a unix socket
	ports     int                        // the number of ports allocated so far
}

var inMemory = memoryNetwork{listeners: map[string]*memoryListener{}}

// port returns a port that no test uses.
func (m *memoryNetwork) port() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ports++
	return 20000 + m.ports%40000
}

// locate resolves an address, and returns it with its key in m.listeners. The only host name that resolves is localhost.
func (m *memoryNetwork) locate(network, address string) (at net.Addr, key string, err error) {
	if network == "unix" {
		key, err = filepath.Abs(address)
		return &net.UnixAddr{Net: network, Name: address}, key, err
	}

	host, number, err := net.SplitHostPort(address)
	if err != nil {
		return nil, "", err
	}
	if host == "" || host == "localhost" {
		host = "127.0.0.1"
	}

	port, err := strconv.Atoi(number)
	if port == 0 {
		port = m.port()
	}

	ip := net.ParseIP(host)
	if ip == nil {
		err = &net.DNSError{Name: host, Err: "no such host", IsNotFound: true}
	}
	return &net.TCPAddr{IP: ip, Port: port}, strconv.Itoa(port), err
}

// listen replaces httpservice.Listen. Outside virtual time it opens a real listener.
func (m *memoryNetwork) listen(c *net.ListenConfig, ctx context.Context, network, address string) (net.Listener, error) {
	if !isVirtual() {
		return c.Listen(ctx, network, address)
	}
	at, key, err := m.locate(network, address)

	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil && m.listeners[key] != nil {
		err = syscall.EADDRINUSE
	}
	if err == nil && network == "unix" { // the server expects a file whose mode it can set
		err = os.WriteFile(key, nil, 0o600)
	}
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: network, Addr: at, Err: err}
	}

	l := &memoryListener{at: at, arrivals: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.listeners, key)
		close(l.closed)
		if network == "unix" {
			os.Remove(key)
		}
	})
	m.listeners[key] = l
	return l, nil
}

// skipDNSInVirtualTime turns off DNS lookups in virtual time, so that host names reach memoryNetwork.dial unresolved.
func skipDNSInVirtualTime() {
	lookup := outbound.LookupHost
	outbound.LookupHost = func(ctx context.Context, r *net.Resolver, host, port string) ([]string, error) {
		if isVirtual() {
			return []string{net.JoinHostPort(host, port)}, nil
		}
		return lookup(ctx, r, host, port)
	}
}

// dial replaces outbound.Dial. Outside virtual time it opens a real connection.
func (m *memoryNetwork) dial(d *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) {
	if !isVirtual() {
		return d.DialContext(ctx, network, address)
	}
	to, key, err := m.locate(network, address)
	if err == nil && d.Control != nil { // d.Control is the guard against private addresses
		err = d.Control("tcp4", to.String(), nil)
	}

	m.mu.Lock()
	l := m.listeners[key]
	m.mu.Unlock()
	if err == nil && l != nil {
		up := newStream()
		down := newStream()
		from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 65000}
		select {
		case l.arrivals <- &memoryConn{in: up, out: down, local: to, remote: from}:
			return &memoryConn{in: down, out: up, local: from, remote: to}, nil
		case <-ctx.Done():
			err = ctx.Err()
		case <-l.closed:
		}
	}
	return nil, &net.OpError{Op: "dial", Net: network, Addr: to, Err: cmp.Or(err, os.NewSyscallError("connect", syscall.ECONNREFUSED))}
}

type memoryListener struct {
	at       net.Addr
	arrivals chan net.Conn
	closed   chan struct{}
	close    func()
}

func (l *memoryListener) Addr() net.Addr { return l.at }
func (l *memoryListener) Close() error {
	l.close()
	return nil
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.arrivals:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// stream is one direction of a connection. Unlike net.Pipe it is buffered, so a server can respond before it has read the whole
// request.
type stream struct {
	mu             sync.Mutex
	changed        sync.Cond
	buffer         bytes.Buffer
	reader, writer streamEnd
}

type streamEnd struct {
	closed   bool
	deadline time.Time
}

const streamBytes = 256 << 10

func newStream() *stream {
	s := new(stream)
	s.changed.L = &s.mu
	return s
}

// The change method calls do() with the lock held, and wakes all waiters. It always returns nil, so that a net.Conn method can
// end with "return s.change(...)".
func (s *stream) change(do func()) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
	s.changed.Broadcast()
	return nil
}

// await blocks until ready() is true. It also returns if the given end of the stream is closed or reaches its deadline. The
// caller must hold s.mu.
func (s *stream) await(at *streamEnd, ready func() bool) error {
	for {
		switch left := time.Until(at.deadline); {
		case at.closed:
			return &net.OpError{Op: "use", Net: "tcp", Err: net.ErrClosed}
		case !at.deadline.IsZero() && left <= 0:
			return &net.OpError{Op: "use", Net: "tcp", Err: os.ErrDeadlineExceeded}
		case ready():
			s.changed.Broadcast()
			return nil
		case at.deadline.IsZero():
			s.changed.Wait()
		default:
			timer := time.AfterFunc(left, func() { _ = s.change(func() {}) })
			s.changed.Wait()
			timer.Stop()
		}
	}
}

type memoryConn struct {
	in, out       *stream
	local, remote net.Addr
}

func (c *memoryConn) Read(p []byte) (int, error) {
	s := c.in
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.await(&s.reader, func() bool { return s.buffer.Len() > 0 || s.writer.closed }); err != nil {
		return 0, err
	}
	return s.buffer.Read(p)
}

func (c *memoryConn) Write(p []byte) (int, error) {
	s := c.out
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.await(&s.writer, func() bool { return s.buffer.Len() < streamBytes || s.reader.closed }); err != nil {
		return 0, err
	}
	if s.reader.closed && s.buffer.Len() >= streamBytes { // as with TCP, writes fail only once the buffer is full
		return 0, &net.OpError{Op: "write", Net: "tcp", Err: syscall.EPIPE}
	}
	return s.buffer.Write(p)
}

func (c *memoryConn) ReadFrom(r io.Reader) (int64, error) { return io.Copy(struct{ io.Writer }{c}, r) }
func (c *memoryConn) LocalAddr() net.Addr                 { return c.local }
func (c *memoryConn) RemoteAddr() net.Addr                { return c.remote }
func (c *memoryConn) CloseWrite() error                   { return c.out.change(func() { c.out.writer.closed = true }) }

func (c *memoryConn) Close() error {
	return errors.Join(c.in.change(func() { c.in.reader.closed = true }), c.CloseWrite())
}

func (c *memoryConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *memoryConn) SetReadDeadline(t time.Time) error {
	return c.in.change(func() { c.in.reader.deadline = t })
}

func (c *memoryConn) SetWriteDeadline(t time.Time) error {
	return c.out.change(func() { c.out.writer.deadline = t })
}
