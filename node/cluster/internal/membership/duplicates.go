package membership

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// HelloExchanger sends and handles hellos. A hello is a call outside Raft in which nodes describe themselves. startup.Peers
// implements the interface.
type HelloExchanger interface {
	SendHello(ctx context.Context, peer peerrpc.Peer, hasRun bool) startup.PollResult
	BuildHelloReply(from string) (startup.HelloReply, error)
	TrustsHelloReply(name string) bool
}

// DuplicateDetector detects two processes that run under one node name, for example after a machine was cloned. Together they
// would vote twice, and each would lack entries that the other has acknowledged.
//
// Every process sends a process ID, which is its start time. The process that responds at the node's address is the original. Any
// other process gets peerrpc.ErrDuplicateNode, and stops. DuplicateDetector is safe for concurrent use.
type DuplicateDetector struct {
	Life      *lifecycle.Lifetime
	HasRun    func() (bool, error) // reports whether this node has data from a running cluster
	CopyError func() error         // returns the error with which this node stops if it is a duplicate
	Others    HelloExchanger

	// The maps are keyed by node name.
	mu        sync.Mutex
	original  map[string]uint64 // the ID of the process that responds at the node's address
	duplicate map[string]uint64 // the ID of another process that used the name
	checking  map[string]bool   // findOriginal is running
}

// IsDuplicate reports whether the calling process is a duplicate of the named node. If the process is unknown, IsDuplicate
// returns false, and checks in the background which process listens at the node's address.
func (d *DuplicateDetector) IsDuplicate(nodeName string, processID uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	switch {
	case processID == 0: // offline recovery from quorum loss sends no process ID
		return false
	case d.original[nodeName] == processID:
		return false
	case d.duplicate[nodeName] == processID:
		return true
	case d.checking[nodeName]:
		return false
	}

	if d.original == nil {
		d.original = make(map[string]uint64)
		d.duplicate = make(map[string]uint64)
		d.checking = make(map[string]bool)
	}
	d.checking[nodeName] = true
	d.Life.Go(func() { d.findOriginal(nodeName, processID) })
	return false
}

// findOriginal finds out which process listens at the node's address. If that is not the calling process, it records the calling
// process as a duplicate.
func (d *DuplicateDetector) findOriginal(name string, caller uint64) {
	answer := d.SendHello(d.Life.Context(), peerrpc.Peer{Name: name})

	d.mu.Lock()
	defer d.mu.Unlock()

	delete(d.checking, name)
	original := answer.Hello.ProcessID
	if answer.Err != nil || original == 0 {
		return
	}
	d.original[name] = original
	// The caller may also be the node's previous process, if the node has just restarted. Marking that process as a duplicate is
	// harmless, because it has exited.
	if original != caller {
		d.duplicate[name] = caller
	}
}

// FailIfDuplicate fails this node if replyErr says that this process is a duplicate. replyErr is the error in another node's reply.
func (d *DuplicateDetector) FailIfDuplicate(replyErr error) {
	if errors.Is(replyErr, peerrpc.ErrDuplicateNode) {
		d.Life.Fail(d.CopyError())
	}
}

// SendHello sends a hello to another node. If the reply says that this process is a duplicate, SendHello stops this node with an
// error. SendHello has the type startup.HelloFunc.
func (d *DuplicateDetector) SendHello(ctx context.Context, peer peerrpc.Peer) startup.PollResult {
	hasRun, err := d.HasRun()
	if err != nil {
		return startup.PollResult{Peer: peer, Err: err}
	}

	answer := d.Others.SendHello(ctx, peer, hasRun)
	if d.Others.TrustsHelloReply(peer.Name) { // do not trust a removed founding member's reply
		d.FailIfDuplicate(answer.Err)
	}
	return answer
}

// HandleHello replies to another node's hello, unless the sender is a duplicate.
func (d *DuplicateDetector) HandleHello(fromNode string, request startup.HelloRequest) (startup.HelloReply, error) {
	if d.IsDuplicate(fromNode, request.ProcessID) {
		return startup.HelloReply{}, peerrpc.ErrDuplicateNode
	}
	return d.Others.BuildHelloReply(fromNode)
}
