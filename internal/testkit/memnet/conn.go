package memnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// bufferBytes is how many bytes a writer can send before it has to wait for the reader.
const bufferBytes = 64 << 10

// resetDelay is how long writes still succeed after the peer has closed, as with TCP. A server may respond and close while the
// client is still sending its request. The delay lets the client read the response before a write fails.
const resetDelay = time.Millisecond

// pipe is one direction of a connection.
type pipe struct {
	mu             sync.Mutex // guards the fields below
	changed        sync.Cond
	buffer         bytes.Buffer
	reader, writer end
}

type end struct {
	closed   bool
	closedAt time.Time
	deadline time.Time
	alarm    *time.Timer // wakes blocked calls at the deadline
}

func newPipe() *pipe {
	p := new(pipe)
	p.changed.L = &p.mu
	return p
}

// err returns an error if this end is closed or its deadline has passed.
func (e *end) err() error {
	switch {
	case e.closed:
		return net.ErrClosed
	case !e.deadline.IsZero() && !time.Now().Before(e.deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

// The method change runs f under the lock, and wakes both ends.
func (p *pipe) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	p.changed.Broadcast()
}

func (p *pipe) setDeadline(e *end, at time.Time) {
	p.change(func() {
		if e.alarm != nil {
			e.alarm.Stop()
		}
		e.deadline = at
		if wait := time.Until(at); wait > 0 {
			e.alarm = time.AfterFunc(wait, func() { p.change(func() {}) })
		}
	})
}

func (p *pipe) close(e *end) {
	p.change(func() {
		if !e.closed {
			e.closed = true
			e.closedAt = time.Now()
		}
	})
	p.setDeadline(e, time.Time{})
}

type conn struct {
	in, out       *pipe
	local, remote net.Addr
}

func (c *conn) Read(b []byte) (int, error) {
	p := c.in
	p.mu.Lock()
	defer p.mu.Unlock()

	for {
		switch err := p.reader.err(); {
		case err != nil:
			return 0, c.failed("read", err)
		case p.buffer.Len() > 0 || len(b) == 0:
			p.changed.Broadcast()
			return p.buffer.Read(b)
		case p.writer.closed:
			return 0, io.EOF
		}
		p.changed.Wait()
	}
}

func (c *conn) Write(b []byte) (n int, err error) {
	p := c.out
	p.mu.Lock()
	defer p.mu.Unlock()

	for {
		if err := p.writer.err(); err != nil {
			return n, c.failed("write", err)
		}
		if p.reader.closed && (time.Since(p.reader.closedAt) >= resetDelay || p.buffer.Len() == bufferBytes) {
			return n, c.failed("write", syscall.EPIPE)
		}

		fits := min(len(b)-n, bufferBytes-p.buffer.Len())
		if fits > 0 {
			p.buffer.Write(b[n : n+fits])
			n += fits
			p.changed.Broadcast()
		}
		if n == len(b) {
			return n, nil
		}
		// Wait only if nothing was written. A partial write has just filled the buffer, so the check for a closed reader must run
		// again first: a closed reader would never wake this writer.
		if fits == 0 {
			p.changed.Wait()
		}
	}
}

func (c *conn) failed(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

func (c *conn) CloseWrite() error {
	c.out.close(&c.out.writer)
	return nil
}

func (c *conn) Close() error {
	c.in.close(&c.in.reader)
	return c.CloseWrite()
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(at time.Time) error {
	c.in.setDeadline(&c.in.reader, at)
	return c.SetWriteDeadline(at)
}

func (c *conn) SetReadDeadline(at time.Time) error {
	c.in.setDeadline(&c.in.reader, at)
	return nil
}

func (c *conn) SetWriteDeadline(at time.Time) error {
	c.out.setDeadline(&c.out.writer, at)
	return nil
}

// ReadFrom mirrors net.TCPConn.ReadFrom, which httpservice.ListenHTTP requires of a connection.
func (c *conn) ReadFrom(r io.Reader) (int64, error) { return io.Copy(struct{ io.Writer }{c}, r) }
