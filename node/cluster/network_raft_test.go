package cluster

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// memListener is the in-memory stream layer of Raft's transport. Closing it breaks Raft's connections, but does not affect other
// RPCs.
type memListener struct {
	*memLinks
	once  sync.Once
	ended chan struct{}
}

// Close stops the listener, and breaks all of this node's Raft connections.
func (l *memListener) Close() error {
	l.once.Do(func() { close(l.ended) })
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	if l.net.nodes[l.name] == l.memLinks {
		l.net.breakPipes(l.name)
	}
	return nil
}

func (l *memListener) Addr() net.Addr { return memAddr(l.name) }

func (l *memListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accept:
		return guardedConn{c.(*memConn), l.acceptsRaft}, nil
	case <-l.down:
	case <-l.ended:
	}
	return nil, net.ErrClosed
}

// guardedConn is an accepted connection that returns EOF once its sender is no longer allowed to connect, as in production.
type guardedConn struct {
	*memConn
	accepts func(from string) bool
}

func (c guardedConn) Read(p []byte) (int, error) {
	n, err := c.memConn.Read(p)
	if n > 0 && c.accepts != nil && !c.accepts(c.in.from) {
		return 0, io.EOF
	}
	return n, err
}

func (l *memListener) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	name := string(to)
	if err := errors.Join(l.pass(ctx, l.name, name), l.pass(ctx, name, l.name), l.net.admitted(name, l.name)); err != nil {
		return nil, err
	}

	n := l.net
	n.mu.Lock()
	defer n.mu.Unlock()
	other, err := l.reach(name)
	if err != nil {
		return nil, err
	}

	select {
	case <-l.ended:
		return nil, net.ErrClosed
	default:
	}

	there := n.newPipe(l.name, name, false)
	back := n.newPipe(name, l.name, true)
	select {
	case other.accept <- &memConn{in: there, out: back}:
	default:
		return nil, errors.New("too many connections wait")
	}
	return &memConn{in: back, out: there}, nil
}

// memTransport wraps raft.NetworkTransport with test hooks for outgoing RPCs.
type memTransport struct {
	*raft.NetworkTransport
	links *memLinks
}

// The method hook runs before each RPC except AppendEntries. It sleeps for a random time, so that votes can arrive in any order.
func (t *memTransport) hook(id raft.ServerID, rpc string) error {
	time.Sleep(rand.N(time.Millisecond))
	if t.links.net.onRPC == nil {
		return nil
	}
	return t.links.net.onRPC(t.links.name, string(id), rpc)
}

func (t *memTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if n := t.links.net; len(q.Entries) > 0 && n.dropsEntries != nil && n.dropsEntries(t.links.name) {
		time.Sleep(n.timeout)
		return context.DeadlineExceeded
	}
	return t.NetworkTransport.AppendEntries(id, target, q, a)
}

func (t *memTransport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err == nil {
		t.links.net.mu.Lock()
		t.links.net.pipelines = append(t.links.net.pipelines, p)
		t.links.net.mu.Unlock()
	}
	return p, err
}

// closePipelines closes all AppendEntries pipelines, because Raft cannot close one that is blocked.
func (n *memNet) closePipelines() {
	n.mu.Lock()
	all := slices.Clone(n.pipelines)
	n.mu.Unlock()
	for _, p := range all {
		_ = p.Close()
	}
}

func (t *memTransport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, q *raft.TimeoutNowRequest, a *raft.TimeoutNowResponse) error {
	if err := t.hook(id, "TimeoutNow"); err != nil {
		return err
	}
	return t.NetworkTransport.TimeoutNow(id, target, q, a)
}

func (t *memTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
	if err := t.hook(id, "RequestVote"); err != nil {
		return err
	}
	return t.NetworkTransport.RequestVote(id, target, q, a)
}

func (t *memTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	if err := t.hook(id, "RequestPreVote"); err != nil {
		return err
	}
	return t.NetworkTransport.RequestPreVote(id, target, q, a)
}

func (t *memTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, q *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse, data io.Reader) error {
	if err := t.hook(id, "InstallSnapshot"); err != nil {
		return err
	}
	time.Sleep(20 * time.Millisecond) // without a delay, endless snapshot retries would freeze virtual time
	if t.links.net.onInstall != nil {
		data = t.links.net.onInstall(t.links.name, string(id), data)
	}
	return t.NetworkTransport.InstallSnapshot(id, target, q, a, data)
}
