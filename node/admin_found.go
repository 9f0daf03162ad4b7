package node

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

// foundingTimeout is how long one POST /cluster/found waits for the bootstrap. It is longer than cluster.Config.FoundingWait,
// even with the longest election timeout, and shorter than the command's own response timeout.
const foundingTimeout = 20 * time.Second

// The method found serves POST /cluster/found, and returns nil once this node is ready. The call gives the founding members
// permission to bootstrap the registry, for as long as it is in progress. The error's kind is Conflict if the registry already
// exists, and Unavailable if the node is not ready in time.
func (n *Node) found(ctx context.Context) error {
	exists := false
	n.withSession(func(s *session) { exists = s.store.Policy() != nil })
	if exists {
		return registry.Errorf(registry.Conflict, "the registry of country %s is founded already, so nothing was changed", n.Country())
	}
	if !n.isFounder() {
		return invalid("node %s is not in its setting 'node': run this on a founding member, and join this node later", n.config.Name)
	}
	if markers := n.existingMarkerFiles(); len(markers) > 0 {
		return invalid("this registry was founded before: %s", markerAdvice(markers))
	}

	n.foundingRequests.Add(1)
	defer n.foundingRequests.Add(-1)

	select {
	case <-n.ready:
		return nil
	case <-ctx.Done():
	case <-n.stopping:
	case <-time.After(foundingTimeout):
	}

	reason := "there is no leader"
	if n.current.Load() == nil {
		reason = errtext.TextWithPrivateDetails(n.whyNoSession())
	}
	return registry.Errorf(registry.Unavailable, "the registry is not founded yet, so repeat this command: %s", reason)
}
