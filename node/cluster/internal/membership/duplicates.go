package membership

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// Greeter sends and handles hellos, the calls outside Raft with which nodes describe themselves. startup.Others implements it.
type Greeter interface {
	Hello(ctx context.Context, peer peerrpc.Peer, hasRun bool) startup.Answer
	Introduce(from string) (startup.HelloReply, error)
	Believes(name string) bool
}

// DuplicateDetector detects two processes that run under one node name, for example after a machine was cloned. Together they
// would vote twice, and each would lack entries that the other has acknowledged.
//
// Every process sends a process ID, which is its start time. The process that responds at the node's address is the original. Any
// other process gets peerrpc.ErrDuplicateNode, and stops. DuplicateDetector is safe for concurrent use.
type Duplicates struct {
	Life      *lifecycle.Lifetime
	HasRun    func() (bool, error) // reports whether this node has data from a running cluster
	CopyError func() error         // returns the error with which a duplicate stops
	Others    Greeter

	// The maps are keyed by node name.
	mu        sync.Mutex
	original  map[string]uint64 // the ID of the process at the node's address
	duplicate map[string]uint64 // the ID of another process that used the name
	checking  map[string]bool   // findOriginal is running
}

// IsDuplicate reports whether the calling process is a duplicate of the named node. For an unknown process it returns false, and
// checks in the background which process listens at the node's address.
func (d *Duplicates) IsDuplicate(name string, process uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	switch {
	case process == 0: // offline disaster recovery sends no process ID
		return false
	case d.original[name] == process:
		return false
	case d.duplicate[name] == process:
		return true
	case d.checking[name]:
		return false
	}

	if d.original == nil {
		d.original = make(map[string]uint64)
		d.duplicate = make(map[string]uint64)
		d.checking = make(map[string]bool)
	}
	d.checking[name] = true
	d.Life.Go(func() { d.findOriginal(name, process) })
	return false
}

// findOriginal finds out which process listens at the node's address. If it is not caller, caller is recorded as a duplicate.
func (d *Duplicates) findOriginal(name string, caller uint64) {
	answer := d.Hello(d.Life.Context(), peerrpc.Peer{Name: name})

	d.mu.Lock()
	defer d.mu.Unlock()

	delete(d.checking, name)
	original := answer.Hello.Process
	if answer.Err != nil || original == 0 {
		return
	}
	d.original[name] = original
	// If the node was just restarted, caller is its previous process and is marked too. That is harmless: it has exited.
	if original != caller {
		d.duplicate[name] = caller
	}
}

// FailIfDuplicate fails this node if err, the reply of another node, says that this process is a duplicate.
func (d *Duplicates) FailIfDuplicate(err error) {
	if errors.Is(err, peerrpc.ErrTwin) {
		d.Life.Fail(d.CopyError())
	}
}

// Hello sends a hello to another node, and fails this node if the reply says that this process is a duplicate. It has the type
// startup.Greeting.
func (d *Duplicates) Hello(ctx context.Context, peer peerrpc.Peer) startup.Answer {
	hasRun, err := d.HasRun()
	if err != nil {
		return startup.Answer{Peer: peer, Err: err}
	}

	answer := d.Others.Hello(ctx, peer, hasRun)
	if d.Others.Believes(peer.Name) { // hellos also go to removed founding members, which are untrusted
		d.FailIfDuplicate(answer.Err)
	}
	return answer
}

// HandleHello replies to another node's hello, unless the sender is a duplicate.
func (d *Duplicates) HandleHello(from string, request startup.HelloRequest) (startup.HelloReply, error) {
	if d.IsDuplicate(from, request.Process) {
		return startup.HelloReply{}, peerrpc.ErrTwin
	}
	return d.Others.Introduce(from)
}
