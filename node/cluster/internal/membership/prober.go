package membership

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// probeTimeout is how long a joining node may take to respond.
const probeTimeout = 5 * time.Second

// JoinProber examines a joining node for the Changer. It sends the node a hello, which is a call outside Raft. The reply states
// the node's release and settings, and whether it has data (HelloReply.HasRun). JoinProber is safe for concurrent use.
type JoinProber struct {
	Raft           Raft
	Links          peerrpc.Links // nil on a standalone node
	Hello          startup.HelloFunc
	ClusterVersion func() uint32 // returns the registry's cluster version
	RecoveryRecord func() (*startup.RecoveryRecord, error)
}

// ping returns nil if the member responds.
func (p *JoinProber) ping(ctx context.Context, name string) error {
	return peerrpc.Ping(ctx, p.Links, name)
}

// checkVoterHasData returns an error if a voter is unreachable or has no data. It runs when a join names an existing voter. An
// operator who replaces disks one by one repeats the join to confirm that each node is back. If the join succeeded while the node
// was still empty, the operator would move on to the next disk too early.
func (p *JoinProber) checkVoterHasData(ctx context.Context, name string) error {
	answer := p.Hello(ctx, peerrpc.Peer{Name: name})
	switch {
	case answer.Err != nil:
		return peerrpc.Unavailablef("node %s votes, and does not answer: start it, and ask again: %v", name, answer.Err)
	case !answer.Hello.HasRun:
		return peerrpc.Unavailablef("node %s votes, and has no data yet: it gets them from the others; ask again in a moment", name)
	}
	return nil
}

// CheckJoiningNode checks, before the configuration is changed, that the node responds at the requested address and can be a
// member. Storing a wrong address would make the node unreachable.
func (p *JoinProber) CheckJoiningNode(ctx context.Context, request ChangeRequest) error {
	prober, ok := p.Links.(peerrpc.AddressProber)
	if !ok {
		return nil // this network cannot call a node at an arbitrary address
	}

	name := request.Name
	hello, err := helloWithRetry(ctx, prober, name, request.Address)
	switch {
	case err != nil:
		return peerrpc.Unavailablef("node %s does not answer at %s: %v; nothing was changed: start it first, or say where it is",
			name, request.Address, err)
	case hello.HasRun && p.isFormerMember(name):
		return registry.Errorf(registry.Invalid, "node %s was left out when the cluster was recovered, "+
			"and still has its old data: stop it, empty it (dcann cluster reset --config FILE), start it and join it", name)
	case hello.MaxClusterVersion < p.ClusterVersion():
		return registry.Errorf(registry.Conflict, "node %s runs release %s, which supports cluster versions up to %d, "+
			"and this registry is at cluster version %d: "+
			"upgrade that node first", name, hello.Version, hello.MaxClusterVersion, p.ClusterVersion())
	case hello.Replica && !request.Replica:
		return registry.Errorf(registry.Invalid, "node %s is a replica by its own settings: join it as one (--replica), "+
			"or change its settings", name)
	case request.Replica && !hello.Replica:
		return registry.Errorf(registry.Invalid, "node %s is not configured as a replica: set replica: true in its settings, "+
			"or join it as a voter, without --replica", name)
	}
	return nil
}

// isFormerMember reports whether the named node was dropped from the cluster by a recovery from quorum loss, and has not rejoined
// since.
func (p *JoinProber) isFormerMember(name string) bool {
	recovery, err := p.RecoveryRecord()
	if err != nil || recovery == nil {
		return false
	}
	return slices.Contains(recovery.FormerMembers, name) && !startup.IsMember(p.Raft.Members(), name)
}

// helloWithRetry sends a hello to a node at an address. It retries for up to probeTimeout, since the node may be starting.
func helloWithRetry(ctx context.Context, prober peerrpc.AddressProber, name, address string) (startup.HelloReply, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	var hello startup.HelloReply
	request, err := peerrpc.Encode(peerrpc.EmptyMessage{})
	if err != nil {
		return hello, err
	}

	var lastErr error
	for {
		reply, err := prober.Probe(ctx, name, address, peerrpc.MethodHello, request)
		if err == nil {
			err = peerrpc.DecodeReply(reply, &hello)
			return hello, err
		}
		if lastErr == nil || ctx.Err() == nil { // an earlier error is more useful than the final timeout, so keep it
			lastErr = err
		}

		if !timeutil.Sleep(ctx, startup.PeerPollInterval) {
			return hello, lastErr
		}
	}
}
