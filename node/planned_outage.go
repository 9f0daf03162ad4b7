package node

import (
	"errors"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/node/internal/event"
)

// startGrace is how long after startup a node's 503 responses are not logged as warnings.
const startGrace = 10 * time.Second

// markPlannedOutages keeps 503 responses from being logged as warnings in two cases: while the node restarts, and after the node
// was removed from the cluster. In both cases, clients fail over to another node.
func (n *Node) markPlannedOutages(next http.Handler) http.Handler {
	started := time.Now()
	isPlanned := func() bool { return n.drain.HasBegun() || n.isStarting(started) || n.isRemoved() }

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requestlog.SetPlannedOutageDetector(w, isPlanned)
		next.ServeHTTP(w, r)
	})
}

func (n *Node) isStarting(started time.Time) bool {
	select {
	case <-n.ready:
		return false
	default:
		return time.Since(started) < startGrace
	}
}

func (n *Node) isRemoved() bool {
	s := n.current.Load()
	return s != nil && errors.Is(s.cluster.CheckReady(), event.ErrNodeRemoved)
}
