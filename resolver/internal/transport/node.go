package transport

import (
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/plumbing/silence"
)

// Node is the state of one URL, which may be a load balancer in front of several machines.
type Node struct {
	activity silence.Activity
}

// Transport returns a transport to the node that fails once the node has sent nothing for limit. 0 means no limit.
func (n *Node) Transport(next http.RoundTripper, limit time.Duration) http.RoundTripper {
	return silence.Timeout{Next: next, Limit: limit, Server: &n.activity}
}
