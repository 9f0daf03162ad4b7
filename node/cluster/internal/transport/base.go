package transport

import (
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peerrpc"
)

// BaseTransport is a node's underlying Raft transport, which FilteringTransport wraps.
type BaseTransport struct {
	raft.Transport

	sendToSelf func(id raft.ServerID) // sends a TimeoutNow request to this node
}

// NewLoopbackTransport returns the transport of a standalone node, which has no network.
func NewLoopbackTransport(nodeName string) *BaseTransport {
	address, own := raft.NewInmemTransport(raft.ServerAddress(nodeName))
	_, sender := raft.NewInmemTransport("")
	sender.Connect(address, own)

	sendToSelf := func(id raft.ServerID) {
		_ = sender.TimeoutNow(id, address, newTimeoutNow(), new(raft.TimeoutNowResponse))
	}
	return &BaseTransport{Transport: own, sendToSelf: sendToSelf}
}

// NewNetworkTransport returns a transport that reaches the other nodes over the given links. It receives messages only from the nodes that
// the callback accepts.
func NewNetworkTransport(links peerrpc.Links, acceptsPeer func(peerName string) bool) (*BaseTransport, error) {
	if guard, ok := links.(peerrpc.RaftConnFilter); ok {
		guard.GuardRaft(acceptsPeer)
	}

	network, err := links.Transport()
	if err != nil {
		return nil, err
	}

	sendToSelf := func(id raft.ServerID) {
		go func() { _ = network.TimeoutNow(id, network.LocalAddr(), newTimeoutNow(), new(raft.TimeoutNowResponse)) }()
	}
	return &BaseTransport{Transport: network, sendToSelf: sendToSelf}, nil
}

// StartElection makes this node start an election at once. A sole voter calls it at startup, to avoid waiting for a heartbeat
// timeout. StartElection works by sending this node a request. If the request is lost, the election starts after the heartbeat
// timeout.
func (b *BaseTransport) StartElection(ownName string) { b.sendToSelf(raft.ServerID(ownName)) }

// Close closes the transport, which ends all snapshot transfers.
func (b *BaseTransport) Close() error { return closeTransport(b.Transport) }

func closeTransport(t raft.Transport) error {
	if closer, ok := t.(raft.WithClose); ok {
		return closer.Close()
	}
	return nil
}

func newTimeoutNow() *raft.TimeoutNowRequest {
	return &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
}
