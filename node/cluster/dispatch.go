package cluster

import (
	"context"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry/wire"
)

// The method dispatch routes an RPC from another node to the RPC's handler. The argument "from" is the caller's name, which the
// network has authenticated.
//
// A handler's error is encoded in the reply. The method itself fails only for an unknown RPC, or if it cannot decode the request
// or encode the reply.
func (c *Cluster) dispatch(ctx context.Context, from, method string, request []byte) ([]byte, error) {
	// Most methods are only for members. The error's kind is Unavailable and not Forbidden, because a removed node may have
	// forwarded a client's write. That client then gets the error, and should retry at another node.
	if !c.mayCall(from, method) {
		return peerrpc.EncodeReply(peerrpc.EmptyMessage{}, peerrpc.ErrCallerNotMember)
	}

	switch method {
	// Writes and reads.
	case peerrpc.MethodSubmit:
		return peerrpc.ServeEncodedRequest(ctx, request, c.writes.handleSubmit)
	case peerrpc.MethodReadIndex:
		return peerrpc.ServeEncodedRequest(ctx, request, c.reads.handleReadIndex)
	case peerrpc.MethodConfirmLeadership:
		return peerrpc.ServeEncodedRequest(ctx, request, c.reads.handleConfirm)

	// Status and health.
	case peerrpc.MethodFollowerReport:
		return peerrpc.ServeEncodedRequest(ctx, request, func(_ context.Context, r report.Report) (reportReply, error) {
			reply, err := c.follower.handleReport(from, r)
			reply.SplitWarning = c.others.SplitBrainWarning()
			return reply, err
		})
	case peerrpc.MethodPing:
		return peerrpc.ServeEncodedRequest(ctx, request, func(_ context.Context, r health.PingRequest) (health.PingReply, error) {
			return c.follower.handlePing(from, r), nil
		})
	case peerrpc.MethodOverview:
		return peerrpc.ServeEncodedRequest(ctx, request, func(context.Context, peerrpc.EmptyMessage) (wire.Overview, error) {
			return c.localOverview(), nil
		})

	// Membership.
	case peerrpc.MethodHello:
		return peerrpc.ServeEncodedRequest(ctx, request, func(_ context.Context, r startup.HelloRequest) (startup.HelloReply, error) {
			return c.handleHello(from, r)
		})
	case peerrpc.MethodAdmit:
		return peerrpc.ServeEncodedRequest(ctx, request, func(ctx context.Context, r startup.AdmitRequest) (startup.AdmitReply, error) {
			return c.changer.ReadmitAsNonvoter(ctx, from, r.ProcessID)
		})
	case peerrpc.MethodMembership:
		return peerrpc.ServeEncodedRequest(ctx, request, func(ctx context.Context, r membership.ChangeRequest) (peerrpc.EmptyMessage, error) {
			return peerrpc.EmptyMessage{}, c.changer.HandleChangeRequest(ctx, from, r)
		})

	// Snapshots.
	case peerrpc.MethodOfferSnapshot:
		return peerrpc.ServeEncodedRequest(ctx, request, c.handleOffer)

	// Comparing states and logs.
	case peerrpc.MethodCheck:
		return peerrpc.ServeEncodedRequest(ctx, request, c.comparer.HandleComparisonRequest)
	case peerrpc.MethodStateHash:
		return peerrpc.ServeEncodedRequest(ctx, request, c.hasher.HandleHashRequest)
	case peerrpc.MethodStateDiffers:
		return peerrpc.ServeEncodedRequest(ctx, request, func(_ context.Context, r maintenance.StateMismatchNotice) (peerrpc.EmptyMessage, error) {
			c.comparer.HandleStateMismatch(from, r)
			return peerrpc.EmptyMessage{}, nil
		})
	case peerrpc.MethodLogRoot:
		return peerrpc.ServeEncodedRequest(ctx, request, c.publisher.HandleRootHashRequest)
	}
	return nil, peerrpc.UnknownMethodError(method)
}

// handleHello handles the "hello" RPC, with which nodes discover each other. An unlisted former member (see
// isUnlistedFormerMember) gets at most one piece of information: that it was dropped during a recovery.
func (c *Cluster) handleHello(from string, request startup.HelloRequest) (startup.HelloReply, error) {
	leftBehind := c.others.DetectSplitBrain(from, request)
	if c.isUnlistedFormerMember(from) {
		if !leftBehind || request.Term == 0 { // only the caller's term shows whether it has rejoined since
			return startup.HelloReply{}, peerrpc.ErrCallerNotMember
		}
		return startup.HelloReply{LeftBehind: true}, nil
	}

	reply, err := c.duplicates.HandleHello(from, request)
	reply.LeftBehind = leftBehind
	reply.RolledBack = c.CheckNotBehindBackups() != nil && !c.participation.HasStarted()
	return reply, err
}

// isUnlistedFormerMember reports whether the named node was dropped during a recovery, and this node does not otherwise know it.
func (c *Cluster) isUnlistedFormerMember(name string) bool {
	return !c.others.IsKnown(name) && c.others.FindRecoveryThatDroppedNode(name) != nil
}

// mayCall reports whether the named node may call the method.
func (c *Cluster) mayCall(from, method string) bool {
	switch method {
	case peerrpc.MethodHello:
		return true // any node needs the hello RPC to discover the cluster
	case peerrpc.MethodAdmit:
		// A new node may call this method, because the reply tells it that an operator must add it.
		return !c.isUnlistedFormerMember(from)
	case peerrpc.MethodConfirmLeadership, peerrpc.MethodOfferSnapshot:
		return c.others.IsPresumedMember(from) // the caller may be a leader that is not yet in this node's configuration
	}
	return startup.IsMember(c.raft.Members(), from)
}
