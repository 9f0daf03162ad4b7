package cluster

import (
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// A pipe is one direction of a connection. The network's lock guards the pipe.
type pipe struct {
	net      *memNet
	from, to string
	answers  bool // carries responses to the node that dialled
	waiting  []segment
	size     int
	closed   bool      // the writer has closed the pipe, but buffered data can still be read
	broken   bool      // the pipe was reset, so all reads and writes fail
	changed  sync.Cond // signals a change to the reader and the writer
}

// newPipe adds a pipe to the network. The caller holds mu.
func (n *memNet) newPipe(from, to string, answers bool) *pipe {
	p := &pipe{net: n, from: from, to: to, answers: answers}
	p.changed.L = &n.mu
	n.pipes[p] = true
	return p
}

// The method wait blocks until the pipe changes, or until the earliest of the non-zero times. The caller holds the network's
// lock.
func (p *pipe) wait(times ...time.Time) {
	times = slices.DeleteFunc(times, time.Time.IsZero)
	if len(times) > 0 {
		earliest := slices.MinFunc(times, time.Time.Compare)
		timer := time.AfterFunc(time.Until(earliest), func() {
			p.net.mu.Lock()
			defer p.net.mu.Unlock()
			p.changed.Broadcast()
		})
		defer timer.Stop()
	}
	p.changed.Wait()
}

// The method reset breaks the pipe. The caller holds the network's lock.
func (p *pipe) reset() {
	p.broken = true
	delete(p.net.pipes, p)
	p.changed.Broadcast()
}

// segment is the data of one Write.
type segment struct {
	data []byte
	at   time.Time // when it arrives
}

// pipeBytes is the size of a pipe's buffer. Write blocks when it is full.
const pipeBytes = 64 << 10

// memConn is one end of a connection.
type memConn struct {
	in, out         *pipe
	readBy, writeBy time.Time
}

func (c *memConn) Read(b []byte) (int, error) {
	n, p := c.in.net, c.in
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		now, arrives := time.Now(), time.Time{}
		switch {
		case p.broken:
			return 0, errors.New("connection reset")
		case !c.readBy.IsZero() && !now.Before(c.readBy):
			return 0, os.ErrDeadlineExceeded
		case p.blocked(): // wait until the link is unblocked
		case len(p.waiting) > 0 && !p.waiting[0].at.After(now):
			k := copy(b, p.waiting[0].data)
			p.waiting[0].data = p.waiting[0].data[k:]
			if len(p.waiting[0].data) == 0 {
				p.waiting = p.waiting[1:]
			}
			p.size -= k
			p.changed.Broadcast()
			return k, nil
		case len(p.waiting) > 0:
			arrives = p.waiting[0].at
		case p.closed:
			return 0, io.EOF
		}
		p.wait(c.readBy, arrives)
	}
}

func (c *memConn) Write(b []byte) (int, error) {
	n, p := c.out.net, c.out
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.link(p.from, p.to)
	if l.loss > rand.Float64() {
		p.reset()
		c.in.reset()
	}

	for {
		switch {
		case p.broken || p.closed:
			return 0, errors.New("connection reset")
		case !c.writeBy.IsZero() && !time.Now().Before(c.writeBy):
			return 0, os.ErrDeadlineExceeded
		case p.size < pipeBytes:
			p.waiting = append(p.waiting, segment{slices.Clone(b), time.Now().Add(n.latency + l.delay)})
			p.size += len(b)
			p.changed.Broadcast()
			return len(b), nil
		}
		p.wait(c.writeBy)
	}
}

func (c *memConn) Close() error {
	n := c.in.net
	n.mu.Lock()
	defer n.mu.Unlock()
	c.out.closed = true
	c.out.changed.Broadcast()
	c.in.reset()
	return nil
}

func (c *memConn) LocalAddr() net.Addr  { return memAddr(c.in.to) }
func (c *memConn) RemoteAddr() net.Addr { return memAddr(c.in.from) }

func (c *memConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *memConn) SetReadDeadline(t time.Time) error  { return c.setDeadline(&c.readBy, t) }
func (c *memConn) SetWriteDeadline(t time.Time) error { return c.setDeadline(&c.writeBy, t) }

func (c *memConn) setDeadline(deadline *time.Time, t time.Time) error {
	c.in.net.mu.Lock()
	defer c.in.net.mu.Unlock()
	*deadline = t
	c.in.changed.Broadcast()
	c.out.changed.Broadcast()
	return nil
}

type memAddr string

func (memAddr) Network() string  { return "memory" }
func (a memAddr) String() string { return string(a) }
