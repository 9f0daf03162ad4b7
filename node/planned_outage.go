package node

import (
	"errors"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/node/internal/event"
)

// startGrace is how long a node that has just started may refuse requests before that is a warning.
const startGrace = 10 * time.Second

// markPlannedOutages keeps the 503s of a restart or a removal out of the log's warnings. Clients go on at another node.
func (n *Node) markPlannedOutages(next http.Handler) http.Handler {
	started := time.Now()
	isPlanned := func() bool { return n.drain.Begun() || n.isStarting(started) || n.isRemoved() }

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requestlog.SetPlanned(w, isPlanned)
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
	return s != nil && errors.Is(s.cluster.Ready(), event.ErrNodeRemoved)
}
