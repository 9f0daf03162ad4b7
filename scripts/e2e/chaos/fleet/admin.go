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

// callAdmin sends one request to the node's admin socket, and decodes the reply into response. Both request and response may be
// nil.
func (n *Node) callAdmin(ctx context.Context, method, path string, request, response any) error {
	if err := admin(n.DataDir()).Call(ctx, method, path, request, response); err != nil {
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	return nil
}

func admin(data string) adminrpc.Client {
	return adminrpc.Client{Server: "node", Address: "unix:" + filepath.Join(data, adminSocket)}
}

// ClusterOverview requests the cluster status from the node. The node may get the status from the leader.
func (n *Node) ClusterOverview(ctx context.Context) (wire.Overview, error) {
	return ClusterOverview(ctx, n.DataDir())
}

// ClusterOverview requests the cluster status from the local node that uses the given data directory. The node may get the status
// from the leader.
func ClusterOverview(ctx context.Context, dataDir string) (wire.Overview, error) {
	var o wire.Overview
	return o, admin(dataDir).Call(ctx, http.MethodGet, wire.PathCluster, nil, &o)
}

// AddMember asks n, which must be a member, to add another node to the cluster.
func (n *Node) AddMember(ctx context.Context, other *Node) error {
	return n.callAdmin(ctx, http.MethodPost, wire.PathJoin, wire.Join{Name: other.Name, Address: other.Address, Replica: other.Replica}, nil)
}

// RemoveMember removes the given node from the cluster.
func (n *Node) RemoveMember(ctx context.Context, member *Node) error {
	return n.callAdmin(ctx, http.MethodPost, wire.PathRemove, wire.Remove{Name: member.Name}, nil)
}

// TransferLeadership transfers leadership to the given node, or to any voter if that argument is nil.
func (n *Node) TransferLeadership(ctx context.Context, newLeader *Node) error {
	name := ""
	if newLeader != nil {
		name = newLeader.Name
	}
	return n.callAdmin(ctx, http.MethodPost, wire.PathTransfer, wire.Transfer{To: name}, nil)
}

// LeaderAndTerm queries all nodes, and returns the leader of the highest term reported, and that term. It returns nil if no node
// reports a leader.
func (f *Fleet) LeaderAndTerm(ctx context.Context) (*Node, uint64) {
	type said struct {
		overview wire.Overview
		ok       bool
	}
	answers := make(chan said, len(f.nodes))
	for _, n := range f.nodes {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			defer cancel()
			o, err := n.ClusterOverview(ctx)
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

// IsReady reports whether the node says that it is ready.
func (n *Node) IsReady(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := probe.Get(ctx, http.DefaultClient, n.URL()+wire.PathReady)
	return err == nil
}

// WaitHealthy waits until every node is a healthy, ready member, and all but the replica are voters. If ctx is done first, the
// error names the unmet condition.
func (f *Fleet) WaitHealthy(ctx context.Context) error {
	return retry.Run(ctx, retry.Policy{For: retry.Forever, First: 100 * time.Millisecond}, func() error {
		if missing := f.missing(ctx); missing != "" {
			return fmt.Errorf("the nodes are not well: %s", missing)
		}
		return nil
	})
}

func (f *Fleet) missing(ctx context.Context) string {
	leader, _ := f.LeaderAndTerm(ctx)
	if leader == nil {
		return "nobody leads"
	}
	ask, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	o, err := leader.ClusterOverview(ask)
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
		case !n.IsReady(ctx):
			return n.Name + " is not ready"
		}
	}
	return ""
}
