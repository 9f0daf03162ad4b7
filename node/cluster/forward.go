package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// submitRequest is a client's write that another node forwards to the leader.
type submitRequest struct {
	Kind  state.CommandType `cbor:"1,keyasint"`
	Bytes []byte            `cbor:"2,keyasint"` // as the client sent them
	Left  time.Duration     `cbor:"3,keyasint"` // how long the client will still wait
}

// forward sends s to the leader, once. The leader executes it or says that it does not lead; it never
// forwards it again. If s was sent and no answer comes, the outcome is unknown, and the client may try again.
func (w *writes) forward(ctx context.Context, leader string, s submission) (state.Result, error) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(w.cfg.ProposeTimeout)
	}
	w.forwarded.Add(1)
	call, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(w.cfg.LeaderWait, func() { w.cancelIfDeposed(call, cancel, leader) }).Stop()
	var answer result
	err := w.others.Call(call, leader, calls.MethodSubmit, submitRequest{Kind: s.kind, Bytes: s.bytes(), Left: time.Until(deadline)}, &answer)
	if err != nil {
		return state.Result{}, w.forwardError(err)
	}
	r := answer.state()
	if r.Err == nil {
		w.waitForOwnWrite(ctx, r.Index)
	}
	return r, r.Err
}

// cancelIfDeposed ends a call that is late once another node leads: the former leader may never answer.
func (w *writes) cancelIfDeposed(call context.Context, cancel func(), leader string) {
	defer cancel()
	for now := w.leader(); now == leader || now == ""; now = w.leader() {
		select {
		case <-time.After(followEvery):
		case <-call.Done():
			return
		}
	}
}

// ownWriteWait is how long a forwarded write waits at most until this node shows it too.
const ownWriteWait = time.Second

// waitForOwnWrite waits until a forwarded write can be read on this node. The client may read here next, and
// must not be told that its write does not exist. If this node is too far behind, the client gets its answer
// all the same: the write is committed.
func (w *writes) waitForOwnWrite(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, ownWriteWait)
	defer cancel()
	_ = w.machine.Wait(ctx, w.quit, index)
}

// forwardError translates an error of forward for the caller that submitted the write.
func (w *writes) forwardError(err error) error {
	unreached, lost := errors.AsType[*calls.Unreached](err)
	if registry.KindOf(err) == registry.Unavailable {
		w.forwardErrors.Add(1)
	}
	switch {
	case !lost:
		return err
	case errors.Is(unreached.Cause, calls.ErrNotSent):
		return w.leadership.explain(calls.ErrNoLeader) // the leader was not reached, and has done nothing
	}
	return w.leadership.explain(errUnknown)
}

// onSubmit executes a forwarded write. It checks the bytes as if a client had sent them.
func (w *writes) onSubmit(ctx context.Context, r submitRequest) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, min(r.Left, w.cfg.ProposeTimeout))
	defer cancel()
	s, err := w.submission(r)
	if err != nil {
		return result{}, err
	}
	if w.leadership.leading() == nil {
		return result{}, w.leadership.explain(calls.ErrNoLeader)
	}
	done, err := w.submitAsLeader(ctx, s.check)
	return resultOf(done), err
}

func (w *writes) submission(r submitRequest) (submission, error) {
	if r.Kind == state.LevelCommand && len(r.Bytes) == 4 {
		return w.level(binary.BigEndian.Uint32(r.Bytes)), nil
	}
	o, err := state.Parse(r.Kind, r.Bytes)
	if err != nil {
		return submission{}, err
	}
	return w.signed(o), nil
}

// result is a state.Result as nodes send it to each other.
type result struct {
	Problem  *calls.Problem `cbor:"1,keyasint,omitempty"`
	Known    bool           `cbor:"2,keyasint,omitempty"`
	ID       registry.ID    `cbor:"3,keyasint,omitempty"`
	Op       registry.OpID  `cbor:"4,keyasint,omitempty"`
	Seq      uint64         `cbor:"5,keyasint,omitempty"`
	Position uint64         `cbor:"6,keyasint,omitempty"`
	Index    uint64         `cbor:"7,keyasint,omitempty"`

	Incarnation uint64 `cbor:"8,keyasint,omitempty"`
}

func resultOf(r state.Result) result {
	return result{Problem: calls.ProblemOf(r.Err), Known: r.Known, ID: r.ID, Op: r.Op, Seq: r.Seq, Position: r.Position, Index: r.Index, Incarnation: r.Incarnation}
}

func (r result) state() state.Result {
	return state.Result{Err: r.Problem.Err(), Known: r.Known, ID: r.ID, Op: r.Op, Seq: r.Seq, Position: r.Position, Index: r.Index, Incarnation: r.Incarnation}
}
