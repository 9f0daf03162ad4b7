package cluster

import (
	"context"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry/wire"
)

// answer replies to the calls of other nodes. An error of the called method is inside the reply. answer
// itself fails if it does not know the method, or cannot decode the request or encode the reply.
func (c *Cluster) answer(ctx context.Context, from, method string, request []byte) ([]byte, error) {
	if method != calls.MethodHello && method != calls.MethodAdmit && method != calls.MethodConfirm && !begin.IsMember(c.members(), from) {
		// The kind is Unavailable, since this error is no verdict on a write that a client sent to the
		// calling node.
		return calls.Reply(calls.None{}, calls.ErrCallerNotMember)
	}
	switch method {
	case calls.MethodHello:
		return calls.Respond(ctx, request, func(_ context.Context, q begin.HelloRequest) (begin.HelloReply, error) { return c.twins.hello(from, q) })
	case calls.MethodConfirm:
		return calls.Respond(ctx, request, c.reads.onConfirm)
	case calls.MethodFollow:
		return calls.Respond(ctx, request, func(_ context.Context, r followRequest) (followReply, error) { return c.follower.onFollow(from, r) })
	case calls.MethodPing:
		return calls.Respond(ctx, request, func(_ context.Context, q pingRequest) (pingReply, error) { return c.follower.onPing(from, q), nil })
	case calls.MethodReadIndex:
		return calls.Respond(ctx, request, c.reads.onReadIndex)
	case calls.MethodSubmit:
		return calls.Respond(ctx, request, c.writes.onSubmit)
	case calls.MethodAdmit:
		return calls.Respond(ctx, request, func(ctx context.Context, r begin.AdmitRequest) (begin.AdmitReply, error) {
			return c.membership.admit(ctx, from, r.Process)
		})
	case calls.MethodMembership:
		return calls.Respond(ctx, request, func(ctx context.Context, r membershipRequest) (calls.None, error) {
			return calls.None{}, c.membership.onMembership(ctx, r)
		})
	case calls.MethodOverview:
		return calls.Respond(ctx, request, func(context.Context, calls.None) (wire.Overview, error) { return c.onOverview() })
	case calls.MethodCheck:
		return calls.Respond(ctx, request, c.comparison.onCheck)
	case calls.MethodDiffers:
		return calls.Respond(ctx, request, func(_ context.Context, q differsRequest) (calls.None, error) { return c.comparison.onDiffers(from, q) })
	case calls.MethodHash:
		return calls.Respond(ctx, request, c.comparison.onHash)
	case calls.MethodRoot:
		return calls.Respond(ctx, request, c.sealer.publisher.onRoot)
	}
	return nil, calls.UnknownMethod(method)
}
