package cluster

import (
	"context"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Types that are now in other packages.
//
// Deprecated: Use the type on the right.
type (
	Answer      = calls.Answer
	Interrupter = calls.Interrupter
	Links       = calls.Links
	Network     = calls.Network
	Peer        = calls.Peer
	Prober      = calls.Prober
	CheckReport = wire.CheckReport
	NodeCheck   = wire.NodeCheck
	NodeStatus  = wire.NodeStatus
	Overview    = wire.Overview
	Checkpoint  = fsm.Checkpoint
	Histogram   = raftlog.Histogram
	Place       = fsm.Dir
)

// MethodSubmit is the call that forwards a write to the leader.
//
// Deprecated: Use [calls.MethodSubmit].
const MethodSubmit = calls.MethodSubmit

// MaxCall is a size in bytes up to which every request and reply of a call is taken.
//
// Deprecated: Use [calls.MaxCall], which is the limit in force.
const MaxCall = 1 << 20

// Errors that are now in other packages.
//
// Deprecated: Use the error on the right.
var (
	ErrNotSent  = calls.ErrNotSent
	ErrReplaced = fsm.ErrReplaced
)

// IsName reports whether a node may have this name.
//
// Deprecated: Use [calls.IsName].
func IsName(name string) bool { return calls.IsName(name) }

// OpenPlace opens the directory of a node's states.
//
// Deprecated: Use [fsm.OpenDir].
func OpenPlace(fs vfs.FS, dir string) (*fsm.Dir, error) { return fsm.OpenDir(fs, dir) }

// SubmitOperation is [Cluster.Submit] for an operation.
//
// Deprecated: Use [Cluster.Submit].
func (c *Cluster) SubmitOperation(ctx context.Context, op *registry.Operation) (state.Result, error) {
	return c.Submit(ctx, op)
}

// SubmitStatus is [Cluster.Submit] for a status statement.
//
// Deprecated: Use [Cluster.Submit].
func (c *Cluster) SubmitStatus(ctx context.Context, s *registry.StatusStatement) (state.Result, error) {
	return c.Submit(ctx, s)
}

// SubmitAcceptance is [Cluster.Submit] for an acceptance.
//
// Deprecated: Use [Cluster.Submit].
func (c *Cluster) SubmitAcceptance(ctx context.Context, a *registry.Acceptance) (state.Result, error) {
	return c.Submit(ctx, a)
}

// SubmitPolicy is [Cluster.Submit] for the text of a signed policy.
//
// Deprecated: Use [registry.ParseSignedPolicy] and [Cluster.Submit].
func (c *Cluster) SubmitPolicy(ctx context.Context, raw []byte) (state.Result, error) {
	p, err := registry.ParseSignedPolicy(raw)
	if err != nil {
		return state.Result{}, err
	}
	return c.Submit(ctx, p)
}
