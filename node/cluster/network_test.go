package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/peerrpc"
)

// memNet is an in-memory network with fault injection. Raft runs over its own stream transport, so everything but the sockets is
// production code. Other RPCs between nodes ("calls") are function calls with copied bytes. As with TCP, data sent over a cut
// link is buffered. It arrives when the link is restored, unless either side has closed the connection. Endpoints are identified
// by node name. All methods are safe for concurrent use.
type memNet struct {
	maxInFlight int           // maximum Raft RPCs in flight to one node
	timeout     time.Duration // the timeout of each dial, call and Raft RPC
	latency     time.Duration // added to every message, on top of its link's delay
	log         *fleetLog     // records each change to a link

	// onRPC, if set before the nodes start, is called before a node sends a Raft message that is not
	// AppendEntries. It may block. If it returns an error, the message is not sent and Raft gets the error.
	onRPC func(from, to, rpc string) error

	// onCall, if set before the nodes start, is called before a call is sent. If it returns an error, the
	// call is not sent and the caller gets the error.
	onCall func(from, to, method string, request []byte) error

	// onInstall, if set before the nodes start, wraps each snapshot stream that one node sends to another.
	onInstall func(from, to string, data io.Reader) io.Reader

	mu      sync.Mutex
	changed sync.Cond // wakes the goroutines that wait for a link
	links   map[[2]string]*link
	nodes   map[string]*memLinks // only nodes that are up
	pipes   map[*pipe]bool

	pipelines []raft.AppendPipeline

	// dropsEntries reports whether the node's AppendEntries requests time out if they contain entries. It may be nil. Set it
	// before starting any node.
	dropsEntries func(from string) bool

	// hidesRefusal reports whether a node's "connection refused" errors should omit ECONNREFUSED. It may be nil, and is called
	// with mu held.
	hidesRefusal func(from string) bool

	// The function "admits" reports whether the node named "at" accepts calls and connections from the node named "from".
	admits func(at, from string) bool
}

// A link holds the injected faults for one direction between two nodes.
type link struct {
	cut                       bool
	rejects                   bool    // refuses new connections and calls, as a firewall can
	holdRequests, holdAnswers bool    // hold back Raft's requests or responses
	loss                      float64 // the probability of losing a call, or of breaking a connection at a write
	delay                     time.Duration
}

func newNet() *memNet {
	n := &memNet{
		maxInFlight: MaxRPCsInFlight,
		timeout:     2 * time.Second,
		log:         new(fleetLog),
		links:       map[[2]string]*link{},
		nodes:       map[string]*memLinks{},
		pipes:       map[*pipe]bool{},
	}
	n.changed.L = &n.mu
	return n
}

// The method change applies the callback to the links from one node to another. "*" matches every node that has ever been up.
func (n *memNet) change(from, to string, do func(*link)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.link(from, to)
	for pair, l := range n.links {
		if pair[0] != pair[1] && (from == "*" || from == pair[0]) && (to == "*" || to == pair[1]) {
			before := *l
			do(l)
			if *l != before {
				n.log.note("link from %s to %s: %+v", pair[0], pair[1], *l)
			}
		}
	}

	for p := range n.pipes {
		p.changed.Broadcast()
	}
	n.changed.Broadcast()
}

// link returns the link from one node to another. The caller holds mu.
func (n *memNet) link(from, to string) *link {
	l := n.links[[2]string{from, to}]
	if l == nil {
		l = new(link)
		n.links[[2]string{from, to}] = l
	}
	return l
}

// cutOneWay blocks all traffic from one node to another. Neither node can then connect to the other, because a handshake needs
// both directions.
func (n *memNet) cutOneWay(from, to string) { n.change(from, to, func(l *link) { l.cut = true }) }

func (n *memNet) cut(a, b string) {
	n.cutOneWay(a, b)
	n.cutOneWay(b, a)
}

// isolate cuts the links between a node and all other nodes.
func (n *memNet) isolate(name string) { n.cut(name, "*") }

// reconnect undoes cuts between two nodes, either of which may be "*".
func (n *memNet) reconnect(a, b string) {
	n.change(a, b, func(l *link) { l.cut = false })
	n.change(b, a, func(l *link) { l.cut = false })
}

// clearFaults undoes all faults of the links.
func (n *memNet) clearFaults() { n.change("*", "*", func(l *link) { *l = link{} }) }

// setAdmits sets the function that decides which peers a node accepts, like the admission check in package node. nil accepts all
// peers.
func (n *memNet) setAdmits(admits func(at, from string) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.admits = admits
}

// The method refuse breaks a node's connections, and clears all link faults. That node and all others then reject each other,
// until the test calls setAdmits(nil). Unlike n.isolate, this method leaves no messages buffered in transit.
func (n *memNet) refuse(name string) {
	n.setAdmits(func(at, from string) bool { return at != name && from != name })
	n.mu.Lock()
	n.breakPipes(name)
	n.mu.Unlock()
	n.clearFaults()
}

// The method reject resets the connections of a running node, and refuses new ones in both directions, until clearFaults is
// called. To the other nodes, it looks as if the node's process were gone.
func (n *memNet) reject(name string) {
	n.change(name, "*", func(l *link) { l.rejects = true })
	n.change("*", name, func(l *link) { l.rejects = true })
	n.mu.Lock()
	defer n.mu.Unlock()
	n.breakPipes(name)
}

// admitted returns an error if the receiving node (at) rejects the sender (from). The caller must not hold mu, because n.admits
// may use the network.
func (n *memNet) admitted(at, from string) error {
	n.mu.Lock()
	admits := n.admits
	n.mu.Unlock()
	if admits != nil && at != from && !admits(at, from) {
		return fmt.Errorf("node %s does not admit a node named %q", at, from)
	}
	return nil
}

// lose makes calls fail and connections break, with probability p at each message.
func (n *memNet) lose(from, to string, p float64) {
	n.change(from, to, func(l *link) { l.loss = p })
}

func (n *memNet) delay(from, to string, d time.Duration) {
	n.change(from, to, func(l *link) { l.delay = d })
}

// holdRaft holds back Raft's requests and responses from one node to another, until clearFaults is called. releaseAnswers
// releases only the responses.
func (n *memNet) holdRaft(from, to string) {
	n.change(from, to, func(l *link) { l.holdRequests, l.holdAnswers = true, true })
}

func (n *memNet) releaseAnswers(from, to string) {
	n.change(from, to, func(l *link) { l.holdAnswers = false })
}

// answersHeld returns the number of connections with an undelivered Raft response.
func (n *memNet) answersHeld(from, to string) (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for p := range n.pipes {
		if p.answers && p.from == from && p.to == to && p.size > 0 {
			count++
		}
	}
	return count
}

// The method blocked reports whether the pipe's link is cut or holds back the pipe's messages. The caller holds the network's
// lock.
func (p *pipe) blocked() bool {
	l := p.net.link(p.from, p.to)
	held := l.holdRequests
	if p.answers {
		held = l.holdAnswers
	}
	return p.from != p.to && (l.cut || held)
}

// The method "of" returns the named node's view of the network. Other nodes reach that node at the given address.
func (n *memNet) of(name, address string) peerrpc.Network { return &memPort{n, name, address} }

type memPort struct {
	net           *memNet
	name, address string
}

func (p *memPort) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	n := p.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.nodes[p.name] != nil {
		return nil, fmt.Errorf("node %s is up already", p.name)
	}

	for other := range n.nodes {
		n.link(p.name, other)
		n.link(other, p.name)
	}

	l := &memLinks{memPort: *p, addressOf: address, answer: answer, accept: make(chan net.Conn, 16), down: make(chan struct{})}
	n.nodes[p.name] = l
	return l, nil
}

// crash disconnects a node abruptly, like a power failure. Its existing Links never work again, but a new node with the same name
// may connect.
func (n *memNet) crash(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if l := n.nodes[name]; l != nil {
		l.disconnect()
	}
}

// memLinks implements Links and raft.ServerAddressProvider.
type memLinks struct {
	memPort
	addressOf func(string) (string, bool)
	answer    peerrpc.Handler
	accept    chan net.Conn
	down      chan struct{} // closed when the node is off the network
	answering sync.WaitGroup

	acceptsRaft func(from string) bool // nil if a test wraps these Links in a type without GuardRaft
}

// GuardRaft implements peerrpc.RaftConnFilter.
func (l *memLinks) GuardRaft(accepts func(from string) bool) { l.acceptsRaft = accepts }

// disconnect takes the node off the network. The caller holds mu.
func (l *memLinks) disconnect() {
	if l.net.nodes[l.name] != l {
		return
	}
	delete(l.net.nodes, l.name)
	close(l.down)
	l.net.breakPipes(l.name)
}

// breakPipes breaks all Raft connections of a node. The caller holds mu.
func (n *memNet) breakPipes(name string) {
	for p := range n.pipes {
		if p.from == name || p.to == name {
			p.reset()
		}
	}
	n.changed.Broadcast()
}

func (l *memLinks) Close() error {
	l.net.mu.Lock()
	l.disconnect()
	l.net.mu.Unlock()
	l.answering.Wait()
	return nil
}

func (l *memLinks) Transport() (raft.Transport, error) {
	return &memTransport{links: l, NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		ServerAddressProvider:   l,
		Stream:                  &memListener{memLinks: l, ended: make(chan struct{})},
		MaxPool:                 3,
		MaxRPCsInFlight:         l.net.maxInFlight,
		Timeout:                 l.net.timeout,
		Logger:                  RaftLogger(slog.New(slog.DiscardHandler)),
		MsgpackUseNewTimeFormat: true,
	})}, nil
}

func (l *memLinks) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if _, ok := l.addressOf(string(id)); !ok {
		return "", fmt.Errorf("the address of node %s is not known", id)
	}
	return raft.ServerAddress(id), nil
}

// reach returns the named node, if it is up and listens at the address that this node would dial. The caller holds mu.
func (l *memLinks) reach(name string) (*memLinks, error) {
	address, ok := l.addressOf(name)
	other := l.net.nodes[name]
	isUp := ok && other != nil && other.address == address
	if isUp && l.net.nodes[l.name] == l && !l.net.link(l.name, name).rejects {
		return other, nil
	}

	if l.net.hidesRefusal != nil && l.net.hidesRefusal(l.name) {
		return nil, fmt.Errorf("%s (%q): connection refused", name, address)
	}
	return nil, fmt.Errorf("%s (%q): %w", name, address, syscall.ECONNREFUSED)
}

func (l *memLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if l.net.onCall != nil {
		if err := l.net.onCall(l.name, name, method, request); err != nil {
			return nil, err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, l.net.timeout)
	defer cancel()
	if err := errors.Join(l.pass(ctx, l.name, name), l.net.admitted(name, l.name)); err != nil {
		return nil, err
	}

	l.net.mu.Lock()
	other, err := l.reach(name)
	if err == nil {
		other.answering.Add(1)
	}
	l.net.mu.Unlock()
	if err != nil {
		return nil, err
	}

	type outcome struct {
		reply []byte
		err   error
	}

	answered := make(chan outcome, 1)
	go func() { // ctx is cancelled when Call returns, for example because either node went down
		defer other.answering.Done()
		reply, err := other.answer(ctx, l.name, method, slices.Clone(request))
		answered <- outcome{slices.Clone(reply), err}
	}()

	select {
	case o := <-answered:
		if err := l.pass(ctx, name, l.name); err != nil {
			return nil, err
		}
		return o.reply, o.err
	case <-other.down:
	case <-l.down:
	case <-ctx.Done():
	}
	return nil, errors.New("connection lost")
}

// The method pass simulates sending one message over the link between two nodes. It blocks while the link is cut, and fails if
// the message is lost.
func (l *memLinks) pass(ctx context.Context, from, to string) error {
	n := l.net
	n.mu.Lock()
	defer n.mu.Unlock()
	k := n.link(from, to)
	if k.loss > rand.Float64() {
		return errors.New("connection reset")
	}
	if d := n.latency + k.delay; d > 0 {
		n.mu.Unlock()
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		n.mu.Lock()
	}

	if k.cut {
		stop := context.AfterFunc(ctx, func() {
			n.mu.Lock()
			n.changed.Broadcast()
			n.mu.Unlock()
		})
		defer stop()
	}

	for from != to && k.cut && ctx.Err() == nil && n.nodes[l.name] == l {
		n.changed.Wait()
	}
	return ctx.Err()
}

// Each step changes the in-memory network, and then checks whether a call from node a to node b succeeds.
func TestMemNetInjectsFaults(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := newNet()
		where := func(name string) (string, bool) { return name + ":1", true }
		echo := func(_ context.Context, from, _ string, request []byte) ([]byte, error) {
			return append([]byte(from+" "), request...), nil
		}

		a, err := n.of("a", "a:1").Connect(where, echo)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.of("b", "b:1").Connect(where, echo); err != nil {
			t.Fatal(err)
		}

		call := func() error {
			reply, err := a.Call(t.Context(), "b", "echo", []byte("x"))
			if err == nil && string(reply) != "a x" {
				t.Errorf("got the reply %q, want %q", reply, "a x")
			}
			return err
		}

		for _, tt := range []struct {
			what string
			do   func()
			ok   bool
		}{
			{
				what: "no faults",
				do:   func() {},
				ok:   true,
			},
			{
				what: "cut from a to b",
				do:   func() { n.cutOneWay("a", "b") },
				ok:   false,
			},
			{
				what: "cut from b to a",
				do: func() {
					n.clearFaults()
					n.cutOneWay("b", "a")
				},
				ok: false,
			},
			{
				what: "isolated",
				do: func() {
					n.clearFaults()
					n.isolate("b")
				},
				ok: false,
			},
			{
				what: "mended",
				do:   func() { n.reconnect("b", "*") },
				ok:   true,
			},
			{
				what: "all messages lost",
				do:   func() { n.lose("*", "*", 1) },
				ok:   false,
			},
			{
				what: "faults cleared",
				do:   n.clearFaults,
				ok:   true,
			},
			{
				what: "crashed",
				do:   func() { n.crash("b") },
				ok:   false,
			},
		} {
			tt.do()
			if err := call(); (err == nil) != tt.ok {
				t.Errorf("%s: got %v, want success = %t", tt.what, err, tt.ok)
			}
		}
	})
}

// A call with an unknown method, as from a newer release, is an error. It must not be handled as another method whose
// request has the same shape.
func TestUnknownRPCMethodIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n1 := startCluster(t, 1, nil).leader()
		request, err := peerrpc.Encode(maintenance.StateHashRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if reply, err := n1.dispatch(t.Context(), "n1", "of-a-newer-release", request); err == nil {
			t.Errorf("unknown method: got the reply %q, want an error", reply)
		}
	})
}
