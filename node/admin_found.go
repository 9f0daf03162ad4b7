package node

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

// foundingTimeout is how long one call waits for the founding: more than cluster.Config.FoundingWait at the longest election
// timeout, and less than a command waits for an answer.
const foundingTimeout = 20 * time.Second

// found lets the founding members found the registry, for as long as the call lasts. It returns nil once this node is ready.
// The error's kind is Conflict if the node has a registry already, and Unavailable if it waits for something else.
func (n *Node) found(ctx context.Context) error {
	exists := false
	n.withSession(func(s *session) { exists = s.store.Policy() != nil })
	if exists {
		return registry.Errorf(registry.Conflict, "the registry of country %s is founded already, so nothing was changed", n.Country())
	}
	if !n.isFounder() {
		return invalid("node %s is not in its setting 'node': run this on a founding member, and join this node later", n.config.Name)
	}
	if markers := n.signsOfFounding(); len(markers) > 0 {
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
		reason = errtext.Full(n.whyNoSession())
	}
	return registry.Errorf(registry.Unavailable, "the registry is not founded yet, so repeat this command: %s", reason)
}
