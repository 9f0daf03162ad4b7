package cluster

import (
	"context"
	"time"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
)

// probe asks the node that is to be a member whether it can be one, before anything is changed. A wrong
// address would cut the node off, or cost its vote.
func (m *membership) probe(ctx context.Context, r membershipRequest) error {
	links, ok := m.others.Links.(calls.Prober)
	if !ok {
		return nil
	}
	answer, err := helloWithRetry(ctx, links, r)
	switch {
	case err != nil:
		return calls.Unavailable("node %s does not answer at %s: %v; nothing was changed: start it first, or say where it is", r.Name, r.Address, err)
	case answer.Begun && m.leftBehind(r.Name):
		return registry.Errorf(registry.Invalid, "node %s was left out when the cluster was recovered, "+
			"and still has its old data: stop it, empty its data directory, start it and join it", r.Name)
	case answer.MaxLevel < m.data.State.Level():
		return registry.Errorf(registry.Conflict, "node %s runs version %s, which supports levels up to %d, "+
			"and this registry is at level %d (its cluster version): "+
			"upgrade that node first", r.Name, answer.Version, answer.MaxLevel, m.data.State.Level())
	case answer.Replica && !r.Replica:
		return registry.Errorf(registry.Invalid, "node %s is a replica by its own settings: join it as one (--replica), or change its settings", r.Name)
	case r.Replica && !answer.Replica:
		return registry.Errorf(registry.Invalid, "node %s is not configured as a replica: set replica: true in its settings, "+
			"or join it as a voter, without --replica", r.Name)
	}
	return nil
}

// helloWithRetry says hello to a node, and tries again for up to probeTime, since the node may have just been
// started.
func helloWithRetry(ctx context.Context, links calls.Prober, r membershipRequest) (answer begin.HelloReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	request, err := calls.Encode(calls.None{})
	if err != nil {
		return answer, err
	}
	for {
		data, failed := links.Probe(ctx, r.Name, r.Address, calls.MethodHello, request)
		if failed == nil {
			return answer, calls.Open(data, &answer)
		}
		if err == nil || ctx.Err() == nil { // an error from before the time-out says more
			err = failed
		}
		select {
		case <-time.After(begin.Poll):
		case <-ctx.Done():
			return answer, err
		}
	}
}

// probeTime is how long a node that is to join may take to answer.
const probeTime = 5 * time.Second
