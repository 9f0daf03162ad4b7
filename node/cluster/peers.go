package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file says why this node has no contact with its peers, and asks them for their profiles.

// withNetworkCause adds the networkCause, and the lack of a leader, to an error of kind Unavailable. It returns any other error,
// and nil, as it is.
func (c *Cluster) withNetworkCause(err error) error {
	if err == nil || c.others.Alone() || !errors.Is(err, registry.Unavailable) {
		return err
	}

	if c.raft.LeaderName() == "" {
		err = cause.NoLeader.Attach(err)
	}
	why := c.networkCause()
	if why == "" || errors.Is(err, errCutOff) {
		return err
	}
	return fmt.Errorf("%w; %s", err, why)
}

// networkCause says, in words for clients, why this node does not reach the nodes that it needs: its leader, or without one the
// voters. A cause on this machine comes first, since it makes the others look faulty. The result is "" if no cause is known.
func (c *Cluster) networkCause() string {
	leader := c.raft.LeaderName()
	if leader == c.cfg.Name {
		return ""
	}
	if fault := c.cfg.NetFault(); fault != nil {
		return fault.Error()
	}

	if leader != "" {
		return c.describeOutages([]string{leader}, 0)
	}
	return c.describeOutages(startup.VotersAmong(c.raft.Members()), 0)
}

// PeerWarning names the members that have answered no call for Config.ReportWait, and why. It has no host and no path. It is ""
// if all answer, or if the cause is on this machine.
func (c *Cluster) PeerWarning() string {
	if c.cfg.NetFault() != nil {
		return ""
	}

	var names []string
	for _, member := range c.raft.Members().Servers {
		names = append(names, string(member.ID))
	}
	return c.describeOutages(names, c.cfg.ReportWait)
}

// LostVoters returns the number of voters, and the names of those that have answered no call for Config.ReportWait. While
// this node lacks a leader's data, any outage counts, as it does in the networkCause.
func (c *Cluster) LostVoters() (total int, lost []string) {
	minimum := c.cfg.ReportWait
	if c.freshness.checkBounded() != nil {
		minimum = 0
	}

	voters := startup.VotersAmong(c.raft.Members())
	for _, name := range voters {
		if lasted, err := c.others.Outage(name); err != nil && lasted >= minimum {
			lost = append(lost, name)
		}
	}
	return len(voters), lost
}

// Leaderless reports whether this node has known no leader for longer than an election normally takes, or since its start.
func (c *Cluster) Leaderless() bool {
	return c.raft.LeaderName() == "" && c.freshness.checkBounded() != nil
}

// SplitWarning is not empty while a recovered cluster and nodes that it left behind both run, and reach each other. Both sides
// have the warning. It has no host and no path.
func (c *Cluster) SplitWarning() string { return c.others.SplitWarning() }

// LeftBehind reports whether a recovered node says that this node is on the old side of a split. Normally only a leader asks.
func (c *Cluster) LeftBehind() bool { return c.others.LeftBehind() }

// describeOutages lists the named nodes whose outage has lasted for at least minimum, or returns "".
func (c *Cluster) describeOutages(names []string, minimum time.Duration) string {
	var unreached errtext.List
	for _, name := range names {
		if lasted, err := c.others.Outage(name); err != nil && lasted >= minimum {
			unreached.Add(name, err)
		}
	}

	if unreached.Len() == 0 {
		return ""
	}
	return describeUnreached(&unreached)
}

// describeUnreached names nodes and the causes of their outages. It has no host and no path.
func describeUnreached(nodes *errtext.List) string {
	return "this node cannot reach " + nodes.String()
}

// addOutages adds this node's failed calls to an overview. A member that is otherwise healthy must have failed for
// Config.ReportWait, so that one late answer is no finding.
func (c *Cluster) addOutages(overview *wire.Overview) {
	for i, node := range overview.Nodes {
		lasted, err := c.others.Outage(node.Name)
		passing := node.Healthy && lasted < c.cfg.ReportWait
		if err == nil || passing || node.Unreachable != "" {
			continue
		}

		text := fmt.Sprintf("%s cannot reach %s: %.1000v", c.cfg.Name, node.Name, err)
		overview.Nodes[i].Unreachable = strings.ToValidUTF8(text, "?")
	}
}

// Profiles returns the Config.Profile of this node and of the other members in an overview, by name. It leaves out members that
// do not answer.
func (c *Cluster) Profiles(ctx context.Context, overview wire.Overview) map[string]peerrpc.Profile {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.LeaderWait)
	defer cancel()

	replies := make([]health.PingReply, len(overview.Nodes))
	var asking sync.WaitGroup
	for i, node := range overview.Nodes {
		if node.Name != c.cfg.Name && node.Unreachable == "" {
			asking.Go(func() { replies[i], _ = c.health.Contacts.Ping(ctx, node.Name, health.PingRequest{WantProfile: true}) })
		}
	}
	asking.Wait()

	profiles := make(map[string]peerrpc.Profile)
	for i, reply := range replies {
		if reply.Profile != nil {
			profiles[overview.Nodes[i].Name] = *reply.Profile
		}
	}
	if c.cfg.Profile != nil {
		profiles[c.cfg.Name] = c.cfg.Profile()
	}
	return profiles
}
