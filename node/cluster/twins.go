package cluster

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
)

// twins tells apart the processes that speak under the names of other nodes. Every process has a number,
// the time of its start. Safe for concurrent use.
type twins struct {
	*core

	mu     sync.Mutex
	at     map[string]uint64 // by node: the process at the node's address
	twin   map[string]uint64 // by node: a process elsewhere that used the node's name
	asking map[string]bool   // by node: findProcess is running
}

// isTwin reports whether a process that speaks under the name of another node is a copy, started beside the
// original. Two such processes would vote twice, and each would lose what the other acknowledged.
//
// For a process that is not known yet, isTwin returns false. It finds out in the background which process
// answers at the node's address.
func (t *twins) isTwin(name string, process uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case process == 0 || t.at[name] == process: // 0: an earlier release, which sends none
		return false
	case t.twin[name] == process:
		return true
	case t.asking[name]:
		return false
	}
	if t.at == nil {
		t.at = make(map[string]uint64)
		t.twin = make(map[string]uint64)
		t.asking = make(map[string]bool)
	}
	t.asking[name] = true
	t.loops.Go(func() { t.findProcess(name, process) })
	return false
}

func (t *twins) findProcess(name string, spoke uint64) {
	ctx, cancel := t.untilQuit()
	defer cancel()
	m := t.greet(ctx, calls.Peer{Name: name})
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.asking, name)
	if answers := m.Hello.Process; m.Err == nil && answers != 0 {
		t.at[name] = answers
		if answers != spoke { // if spoke has ended meanwhile, this does no harm
			t.twin[name] = spoke
		}
	}
}

// endIfTwin ends this process if err, the answer of another node, says that it is a copy.
func (t *twins) endIfTwin(err error) {
	if errors.Is(err, calls.ErrTwin) {
		t.fail(t.data.CopyError())
	}
}

// greet says hello to another node. It is a begin.Greeting.
func (t *twins) greet(ctx context.Context, p calls.Peer) begin.Answer {
	begun, err := t.data.HasBegun()
	if err != nil {
		return begin.Answer{Peer: p, Err: err}
	}
	m := t.others.Hello(ctx, p, begun)
	t.endIfTwin(m.Err)
	return m
}

// hello answers another node's hello.
func (t *twins) hello(from string, q begin.HelloRequest) (begin.HelloReply, error) {
	if t.isTwin(from, q.Process) {
		return begin.HelloReply{}, calls.ErrTwin
	}
	return t.others.Introduce(from)
}
