package cluster

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// faultyNet wraps a Network to tamper with the requests and responses that a node receives from its peers. Tests use it to
// disable guards that rely on those messages.
type faultyNet struct {
	peerrpc.Network
	// If set, this hook replaces Links.Call. Its argument "own" is the node's own RPC handler.
	call func(ctx context.Context, links peerrpc.Links, own peerrpc.Handler, name, method string, request []byte) ([]byte, error)
	// The "request" function rewrites incoming requests. It may be nil.
	request func(method string, request []byte) []byte
}

func (n faultyNet) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	links, err := n.Network.Connect(address, func(ctx context.Context, from, method string, request []byte) ([]byte, error) {
		if n.request != nil {
			request = n.request(method, request)
		}
		return answer(ctx, from, method, request)
	})
	return faultyLinks{links, n, answer}, err
}

type faultyLinks struct {
	peerrpc.Links
	net faultyNet
	own peerrpc.Handler
}

func (l faultyLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if l.net.call == nil {
		return l.Links.Call(ctx, name, method, request)
	}
	return l.net.call(ctx, l.Links, l.own, name, method, request)
}

// skipLeaderConfirmation makes a node answer its own leadership confirmation requests, instead of sending them to the other
// voters.
func skipLeaderConfirmation(c *Config) {
	c.Net = faultyNet{Network: c.Net, call: func(ctx context.Context, links peerrpc.Links, own peerrpc.Handler,
		name, method string, request []byte) ([]byte, error) {
		if method == peerrpc.MethodConfirmLeadership {
			return own(ctx, name, method, request)
		}
		return links.Call(ctx, name, method, request)
	}}
}

// confirmedByRaft makes a node confirm its leadership with Raft's VerifyLeader, which also accepts responses to earlier
// heartbeats.
func confirmedByRaft(c *Config) {
	var running atomic.Pointer[raft.Raft]
	start := c.withDefaults().StartRaft
	c.StartRaft = func(conf *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, trans raft.Transport) (*raft.Raft, error) {
		r, err := start(conf, machine, log, stable, snaps, trans)
		running.Store(r)
		return r, err
	}

	c.Net = faultyNet{Network: c.Net, call: func(ctx context.Context, links peerrpc.Links, own peerrpc.Handler,
		name, method string, request []byte) ([]byte, error) {
		if method != peerrpc.MethodConfirmLeadership {
			return links.Call(ctx, name, method, request)
		}
		verified := make(chan error, 1)
		go func() { verified <- running.Load().VerifyLeader().Error() }()
		select {
		case err := <-verified:
			if err != nil {
				return nil, err
			}
		case <-ctx.Done(): // Raft never answers a request that was queued when it shut down
			return nil, ctx.Err()
		}
		return own(ctx, name, method, request)
	}}
}

// confirmedEarly returns a Config hook that introduces a bug: a read accepts a voter's leadership confirmation that was requested
// before the read began. The bug takes effect once the test stores the leader in the given pointer.
func confirmedEarly(reader *atomic.Pointer[node]) func(*Config) {
	var early sync.Map // maps a voter's name to the response to reuse for the next query
	call := func(ctx context.Context, links peerrpc.Links, _ peerrpc.Handler,
		name, method string, request []byte) ([]byte, error) {
		if method != peerrpc.MethodConfirmLeadership {
			return links.Call(ctx, name, method, request)
		}
		if reply, ok := early.LoadAndDelete(name); ok {
			return reply.([]byte), nil
		}
		reply, err := links.Call(ctx, name, method, request)
		if n := reader.Load(); err == nil && n != nil && n.pendingTermQueries()[name] > 0 {
			early.Store(name, reply)
		}
		return reply, err
	}
	return func(c *Config) { c.Net = faultyNet{Network: c.Net, call: call} }
}

// skipAdmission lets a node without data skip the leader's admission. The node starts as a voter as soon as any other node has
// data.
func skipAdmission(c *Config) {
	c.Net = faultyNet{Network: c.Net, call: func(ctx context.Context, links peerrpc.Links, _ peerrpc.Handler,
		name, method string, request []byte) ([]byte, error) {
		if method == peerrpc.MethodAdmit {
			return peerrpc.EncodeReply(startup.AdmitReply{Term: 1}, nil)
		}
		answer, err := links.Call(ctx, name, method, request)
		var hello startup.HelloReply
		if method == peerrpc.MethodHello && err == nil && peerrpc.DecodeReply(answer, &hello) == nil {
			hello.HasData = true // makes a node without data count toward the majority at startup
			return peerrpc.EncodeReply(hello, nil)
		}
		return answer, err
	}}
}

// clockTrusted disables a node's clock checks. Its peers appear to have the same time, and an operator appears to have confirmed
// its clock.
func clockTrusted(c *Config) {
	own := c.Clock
	if own == nil {
		own = clock.Machine{}
	}

	c.ClockRight = func(string) bool { return true }
	c.Net = faultyNet{Network: c.Net, request: func(method string, request []byte) []byte {
		var q report.Report
		if method != peerrpc.MethodFollowerReport || peerrpc.Decode(request, &q) != nil {
			return request
		}
		q.Clock = registry.MillisOf(own.Now())
		q.ClockWarning = ""
		changed, err := peerrpc.Encode(q)
		if err != nil {
			return request
		}
		return changed
	}}
}
