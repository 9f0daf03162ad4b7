package cluster

import (
	"context"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry/wire"
)

// dispatch routes a call from another node to its handler. The network has verified the caller's name, from.
//
// A handler's error is encoded in the reply. dispatch itself fails only for an unknown method, or if it cannot decode the
// request or encode the reply.
func (c *Cluster) dispatch(ctx context.Context, from, method string, request []byte) ([]byte, error) {
	// Only members may call most methods. The error's kind is Unavailable and not Forbidden: a removed node may pass it on to
	// a client whose write it forwarded, and that client should retry at another node.
	if !c.mayCall(from, method) {
		return calls.Reply(calls.None{}, calls.ErrCallerNotMember)
	}

	switch method {
	// Writes and reads.
	case calls.MethodSubmit:
		return calls.Respond(ctx, request, c.writes.handleSubmit)
	case calls.MethodReadIndex:
		return calls.Respond(ctx, request, c.reads.handleReadIndex)
	case calls.MethodConfirm:
		return calls.Respond(ctx, request, c.reads.handleConfirm)

	// Status and health.
	case calls.MethodFollow:
		return calls.Respond(ctx, request, func(_ context.Context, r report.Report) (reportReply, error) {
			reply, err := c.follower.handleReport(from, r)
			reply.SplitWarning = c.others.SplitWarning()
			return reply, err
		})
	case calls.MethodPing:
		return calls.Respond(ctx, request, func(_ context.Context, r health.PingRequest) (health.PingReply, error) {
			return c.follower.handlePing(from, r), nil
		})
	case calls.MethodOverview:
		return calls.Respond(ctx, request, func(context.Context, calls.None) (wire.Overview, error) {
			return c.localOverview(), nil
		})

	// Membership.
	case calls.MethodHello:
		return calls.Respond(ctx, request, func(_ context.Context, r begin.HelloRequest) (begin.HelloReply, error) {
			return c.handleHello(from, r)
		})
	case calls.MethodAdmit:
		return calls.Respond(ctx, request, func(ctx context.Context, r begin.AdmitRequest) (begin.AdmitReply, error) {
			return c.changer.Admit(ctx, from, r.Process)
		})
	case calls.MethodMembership:
		return calls.Respond(ctx, request, func(ctx context.Context, r membership.Request) (calls.None, error) {
			return calls.None{}, c.changer.Handle(ctx, from, r)
		})

	// Snapshots.
	case calls.MethodOffer:
		return calls.Respond(ctx, request, c.handleOffer)

	// Comparing states and logs.
	case calls.MethodCheck:
		return calls.Respond(ctx, request, c.comparer.HandleCheck)
	case calls.MethodHash:
		return calls.Respond(ctx, request, c.hasher.HandleHash)
	case calls.MethodDiffers:
		return calls.Respond(ctx, request, func(_ context.Context, r maintenance.DiffersRequest) (calls.None, error) {
			c.comparer.HandleDiffers(from, r)
			return calls.None{}, nil
		})
	case calls.MethodRoot:
		return calls.Respond(ctx, request, c.publisher.HandleRoot)
	}
	return nil, calls.UnknownMethod(method)
}

// handleHello answers a hello. An unlisted former member learns only that it was left behind.
func (c *Cluster) handleHello(from string, request begin.HelloRequest) (begin.HelloReply, error) {
	leftBehind := c.others.DetectSplit(from, request)
	if c.isUnlistedFormerMember(from) {
		if !leftBehind || request.Term == 0 { // without its term, the caller may be a node that has rejoined
			return begin.HelloReply{}, calls.ErrCallerNotMember
		}
		return begin.HelloReply{LeftBehind: true}, nil
	}

	reply, err := c.duplicates.HandleHello(from, request)
	reply.LeftBehind = leftBehind
	return reply, err
}

// isUnlistedFormerMember reports whether the named node may connect only because a recovery left it behind.
func (c *Cluster) isUnlistedFormerMember(name string) bool {
	return !c.others.Knows(name) && c.others.RecoveryWithout(name) != nil
}

// mayCall reports whether the named node may call the method.
func (c *Cluster) mayCall(from, method string) bool {
	switch method {
	case calls.MethodHello:
		return true // with this a node finds the cluster
	case calls.MethodAdmit:
		return !c.isUnlistedFormerMember(from) // a node learns here that an operator has to join it
	case calls.MethodConfirm, calls.MethodOffer:
		return c.others.Trusts(from) // from a leader, which this node's configuration may not name yet
	}
	return begin.IsMember(c.raft.Members(), from)
}
