package fleet

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry/wire"
)

// ask makes one call to the operator's address of a node. question is the body, and the reply goes into
// answer. Either may be nil.
func (n *Node) ask(ctx context.Context, method, path string, question, answer any) error {
	if err := admin(n.DataDir()).Call(ctx, method, path, question, answer); err != nil {
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	return nil
}

func admin(data string) adminrpc.Client {
	return adminrpc.Client{Server: "node", Address: "unix:" + filepath.Join(data, adminSocket)}
}

// Overview returns what the node, or the leader that it asks, knows of the cluster.
func (n *Node) Overview(ctx context.Context) (wire.Overview, error) {
	return Overview(ctx, n.DataDir())
}

// Overview returns what a node on this machine, or the leader that it asks, knows of the cluster. data is the
// node's data directory.
func Overview(ctx context.Context, data string) (wire.Overview, error) {
	var o wire.Overview
	return o, admin(data).Call(ctx, http.MethodGet, wire.PathCluster, nil, &o)
}

// Join makes other a member. n must be a member already.
func (n *Node) Join(ctx context.Context, other *Node) error {
	return n.ask(ctx, http.MethodPost, wire.PathJoin, wire.Join{Name: other.Name, Address: other.Address, Replica: other.Replica}, nil)
}

// Remove takes other out of the cluster.
func (n *Node) Remove(ctx context.Context, other *Node) error {
	return n.ask(ctx, http.MethodPost, wire.PathRemove, wire.Remove{Name: other.Name}, nil)
}

// Transfer makes another node lead: to, or any voter if to is nil.
func (n *Node) Transfer(ctx context.Context, to *Node) error {
	name := ""
	if to != nil {
		name = to.Name
	}
	return n.ask(ctx, http.MethodPost, wire.PathTransfer, wire.Transfer{To: name}, nil)
}

// Leader returns the leader of the newest term that any node knows, and that term. It returns nil if no node
// knows a leader.
func (f *Fleet) Leader(ctx context.Context) (*Node, uint64) {
	type said struct {
		overview wire.Overview
		ok       bool
	}
	answers := make(chan said, len(f.nodes))
	for _, n := range f.nodes {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			defer cancel()
			o, err := n.Overview(ctx)
			answers <- said{o, err == nil}
		}()
	}

	var leader *Node
	var term uint64
	for range f.nodes {
		a := <-answers
		if !a.ok || a.overview.Leader == "" || a.overview.Term < term {
			continue
		}
		for _, n := range f.nodes {
			if n.Name == a.overview.Leader {
				leader = n
				term = a.overview.Term
			}
		}
	}
	return leader, term
}

// Ready reports whether the node says that it is ready.
func (n *Node) Ready(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := probe.Get(ctx, http.DefaultClient, n.URL()+wire.PathReady)
	return err == nil
}

// Well waits until all nodes are healthy members and ready, and all but the replica have a vote. If ctx is
// done first, the error says what is missing.
func (f *Fleet) Well(ctx context.Context) error {
	return retry.Run(ctx, retry.Policy{For: retry.Forever, First: 100 * time.Millisecond}, func() error {
		if missing := f.missing(ctx); missing != "" {
			return fmt.Errorf("the nodes are not well: %s", missing)
		}
		return nil
	})
}

func (f *Fleet) missing(ctx context.Context) string {
	leader, _ := f.Leader(ctx)
	if leader == nil {
		return "nobody leads"
	}
	ask, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	o, err := leader.Overview(ask)
	if err != nil {
		return err.Error()
	}

	status := map[string]wire.NodeStatus{}
	for _, s := range o.Nodes {
		status[s.Name] = s
	}
	for _, n := range f.nodes {
		s, member := status[n.Name]
		switch {
		case !member:
			return n.Name + " is not a member"
		case s.Voter == n.Replica:
			return fmt.Sprintf("%s votes: %v", n.Name, s.Voter)
		case !s.Healthy:
			return n.Name + " is not healthy"
		case !n.Ready(ctx):
			return n.Name + " is not ready"
		}
	}
	return ""
}
