package membership

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// Greeter sends and answers hellos, the calls outside Raft with which nodes describe themselves. startup.Others implements it.
type Greeter interface {
	Hello(ctx context.Context, peer peerrpc.Peer, hasRun bool) startup.Answer
	Introduce(from string) (startup.HelloReply, error)
	Believes(name string) bool
}

// Duplicates detects two processes that run under one node name, for example after a machine was cloned. Together they would
// vote twice, and each would lack entries that the other has acknowledged.
//
// Every process sends a process ID, which is its start time. The process that answers at the node's address is the original.
// Any other gets peerrpc.ErrTwin, and stops. Duplicates is safe for concurrent use.
type Duplicates struct {
	Life      *lifecycle.Lifetime
	HasRun    func() (bool, error) // reports whether this node's cluster has ever run
	CopyError func() error         // returns the error with which a duplicate stops
	Others    Greeter

	// The maps are by node name.
	mu        sync.Mutex
	original  map[string]uint64 // the ID of the process at the node's address
	duplicate map[string]uint64 // the ID of another process that used the name
	checking  map[string]bool   // findOriginal is running
}

// IsDuplicate reports whether the calling process is a duplicate of the named node. For an unknown process it returns false,
// and checks in the background which process answers at the node's address.
func (d *Duplicates) IsDuplicate(name string, process uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	switch {
	case process == 0: // the recovery of a stopped node sends no ID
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

// findOriginal asks which process answers at the node's address. If that is not caller, it marks caller as a duplicate.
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

// Hello sends a hello to another node, and fails this node if the reply calls it a duplicate. It is a startup.Greeting.
func (d *Duplicates) Hello(ctx context.Context, peer peerrpc.Peer) startup.Answer {
	hasRun, err := d.HasRun()
	if err != nil {
		return startup.Answer{Peer: peer, Err: err}
	}

	answer := d.Others.Hello(ctx, peer, hasRun)
	if d.Others.Believes(peer.Name) { // removed founders get hellos too
		d.FailIfDuplicate(answer.Err)
	}
	return answer
}

// HandleHello answers the hello of another node, unless it comes from a duplicate.
func (d *Duplicates) HandleHello(from string, request startup.HelloRequest) (startup.HelloReply, error) {
	if d.IsDuplicate(from, request.Process) {
		return startup.HelloReply{}, peerrpc.ErrTwin
	}
	return d.Others.Introduce(from)
}
