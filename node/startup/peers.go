package startup

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peerrpc"
)

// Peers is this node's connection to its peers. It sends calls, dispatches incoming calls, and resolves node names
// to addresses. It is used both before and after Raft starts. Safe for concurrent use.
type Peers struct {
	Links peerrpc.Links // nil for a node without a Network
	// ProcessID is the start time of this process, in nanoseconds since 1970. It distinguishes two processes that use the same
	// node name.
	ProcessID uint64

	cfg     Config
	data    *NodeStorage
	ctx     context.Context // ends when this node closes
	learned learnedPeers    // peers that this node has heard of from other nodes
	phase   atomic.Pointer[phase]
	outages outages

	split      splitSigns
	leftBehind splitSigns // warnings that this node was dropped during a recovery

	// These fields decide which peers are trusted (see trust.go).
	reported reportedVoters
	caughtUp atomic.Bool // this node has caught up with a leader since it opened its data
}

// A phase holds the two functions that change when Raft starts: the handler of incoming calls, and the source of the member list.
type phase struct {
	members func() raft.Configuration // returns the newest configuration that this node knows
	answer  peerrpc.Handler
}

// SetMemberSourceAndHandler replaces the two functions that change when Raft starts: the source of the newest Raft configuration,
// and the handler of incoming calls.
func (o *Peers) SetMemberSourceAndHandler(members func() raft.Configuration, handleCall peerrpc.Handler) {
	o.phase.Store(&phase{members, handleCall})
}

// IsKnown reports whether the named node is in this node's settings, its Raft configuration or its learned peers. A known node
// may have been removed from the cluster: see IsPresumedMember.
func (o *Peers) IsKnown(nodeName string) bool {
	if o.isConfigured(nodeName) || IsMember(o.members(), nodeName) {
		return true
	}
	_, ok := o.learned.addressOf(nodeName)
	return ok
}

// isConfigured reports whether the settings list the named node.
func (o *Peers) isConfigured(name string) bool {
	return slices.ContainsFunc(o.cfg.Nodes, func(p peerrpc.Peer) bool { return p.Name == name })
}

// LearnedPeers returns the peers that this node has learned of from other nodes (see learnedPeers).
func (o *Peers) LearnedPeers() []peerrpc.Peer { return o.learned.all() }

// ClearLearnedPeers forgets the peers learned from other nodes. Call it when this node has caught up with a leader: from then on,
// its own Raft configuration lists the members.
func (o *Peers) ClearLearnedPeers() {
	o.caughtUp.Store(true)
	o.learned.clear()
	o.reported.clear()
}

// connect opens the links to the peers and starts serving their calls.
func (o *Peers) connect() (err error) {
	o.Links, err = o.cfg.Net.Connect(o.AddressOf, func(ctx context.Context, from, method string, request []byte) ([]byte, error) {
		return o.phase.Load().answer(ctx, from, method, request)
	})
	return err
}

func (o *Peers) members() raft.Configuration { return o.phase.Load().members() }

// Call invokes a method on the named node, and decodes the result into reply, which may be nil.
func (o *Peers) Call(ctx context.Context, nodeName, method string, request, reply any) error {
	if o.Links == nil {
		return peerrpc.Unavailablef("node %s cannot be asked: this node is alone", nodeName)
	}

	// Closing this node cancels the call.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(o.ctx, cancel)
	defer stop()

	err := peerrpc.Call(ctx, o.Links, nodeName, method, request, reply)
	if !errors.Is(ctx.Err(), context.Canceled) { // a cancelled call says nothing about the peer
		o.outages.record(nodeName, err)
	}
	return err
}

// OutageDuration returns how long all calls to the named node have gone unanswered, and the last call's error. The error is nil
// if that call got a response, or is older than outageTTL. Outages are reported to the operator through this method, so callers
// of Peers.Call need not report failed calls themselves.
func (o *Peers) OutageDuration(nodeName string) (time.Duration, error) { return o.outages.of(nodeName) }

// AddressOf returns the address of the named node. It looks in the settings first, then in the Raft configuration, then
// among the learned peers. Because the settings take precedence, an operator can move all nodes to new addresses at once.
func (o *Peers) AddressOf(nodeName string) (string, bool) {
	if nodeName == o.cfg.Name {
		return o.cfg.Address, true
	}
	if i := slices.IndexFunc(o.cfg.Nodes, func(p peerrpc.Peer) bool { return p.Name == nodeName }); i >= 0 {
		return o.cfg.Nodes[i].Address, true
	}
	for _, s := range o.members().Servers {
		if s.ID == raft.ServerID(nodeName) {
			return string(s.Address), true
		}
	}
	return o.learned.addressOf(nodeName)
}

// IsStandalone reports whether this node has no Network, and so no other nodes.
func (o *Peers) IsStandalone() bool { return o.Links == nil }

// Close closes the links to the peers.
func (o *Peers) Close() error {
	if o.Links == nil {
		return nil
	}
	return o.Links.Close()
}

// KnownPeers returns the nodes in this node's settings, followed by the members of its newest Raft configuration.
func (o *Peers) KnownPeers() []peerrpc.Peer {
	return slices.Concat(o.cfg.Nodes, peersOf(o.members()))
}

// The method voters returns the voters of the newest configuration that this node knows. It gets their addresses from AddressOf.
func (o *Peers) voters() (voters []peerrpc.Peer) {
	for _, name := range VoterNames(o.members()) {
		if address, ok := o.AddressOf(name); ok {
			voters = append(voters, peerrpc.Peer{Name: name, Address: address})
		}
	}
	return voters
}

// learnedPeers holds the addresses of peers that may be missing from this node's settings and Raft configuration. A new node, for
// example, may not know the current leader. A peer is added when another node names it, or when it calls this node before Raft
// has started. The list is cleared once this node has caught up with a leader.
type learnedPeers struct {
	mu        sync.Mutex
	addresses map[string]string // node name -> address
}

func (v *learnedPeers) add(peers []peerrpc.Peer) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.addresses == nil {
		v.addresses = make(map[string]string)
	}
	for _, p := range peers {
		if p.Validate() == nil && len(v.addresses) < maxLearnedPeers {
			v.addresses[p.Name] = p.Address
		}
	}
}

func (v *learnedPeers) addressOf(name string) (address string, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	address, ok = v.addresses[name]
	return address, ok
}

func (v *learnedPeers) all() (peers []peerrpc.Peer) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name, address := range v.addresses {
		peers = append(peers, peerrpc.Peer{Name: name, Address: address})
	}
	return peers
}

func (v *learnedPeers) clear() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.addresses = nil
}

// maxLearnedPeers limits how many nodes are polled or remembered because other nodes named them.
const maxLearnedPeers = 64
