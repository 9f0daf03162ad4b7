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

// This file diagnoses why this node cannot reach its peers, and fetches their profiles.

// withNetworkCause annotates an error of kind Unavailable with the text of networkCause, and with cause.NoLeader if there is no
// leader. Any other error, or nil, is returned unchanged.
func (c *Cluster) withNetworkCause(err error) error {
	if err == nil || c.others.IsStandalone() || !errors.Is(err, registry.Unavailable) {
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

// networkCause explains to clients why this node cannot reach its leader. If there is no leader, it explains why the voters are
// unreachable. A local fault takes precedence, since such a fault makes the other nodes look faulty. The result is "" if no cause
// is known.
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
	return c.describeOutages(startup.VoterNames(c.raft.Members()), 0)
}

// UnreachablePeersWarning names the members that have been unreachable for Config.ReportWait, and gives the reasons. The text
// contains no host names or paths. It is "" if all members are reachable, or if the fault is local.
func (c *Cluster) UnreachablePeersWarning() string {
	if c.cfg.NetFault() != nil {
		return ""
	}

	var names []string
	for _, member := range c.raft.Members().Servers {
		names = append(names, string(member.ID))
	}
	return c.describeOutages(names, c.cfg.ReportWait)
}

// UnreachableVoters returns the number of voters, and the names of those that have been unreachable for Config.ReportWait. If
// this node's state exceeds the staleness limit for reads, the list includes every unreachable voter, however short its outage.
func (c *Cluster) UnreachableVoters() (totalVoters int, unreachable []string) {
	minimum := c.cfg.ReportWait
	if c.freshness.checkBounded() != nil {
		minimum = 0
	}

	voters := startup.VoterNames(c.raft.Members())
	for _, name := range voters {
		if lasted, err := c.others.OutageDuration(name); err != nil && lasted >= minimum {
			unreachable = append(unreachable, name)
		}
	}
	return len(voters), unreachable
}

// IsLeaderless reports whether this node has been without a leader for longer than an election normally takes, or ever since it
// started.
func (c *Cluster) IsLeaderless() bool {
	return c.raft.LeaderName() == "" && c.freshness.checkBounded() != nil
}

// SplitBrainWarning returns a warning during a split brain, and "" at other times. The two sides of a split brain are a recovered
// cluster and the nodes that were dropped during its recovery. Both sides report the warning while they are running and can reach
// each other. The text contains no host names or paths.
func (c *Cluster) SplitBrainWarning() string { return c.others.SplitBrainWarning() }

// WasDroppedByRecovery reports whether a recovery from quorum loss has formed a new cluster without this node. This node learns
// that from a recovered node's reply to a hello request. Normally only the old leader receives such a reply.
func (c *Cluster) WasDroppedByRecovery() bool { return c.others.WasDroppedByRecovery() }

// describeOutages lists the named nodes whose outage has lasted for at least the given duration. It returns "" if there are none.
func (c *Cluster) describeOutages(names []string, minimum time.Duration) string {
	var unreached errtext.ErrorList
	for _, name := range names {
		if lasted, err := c.others.OutageDuration(name); err != nil && lasted >= minimum {
			unreached.Add(name, err)
		}
	}

	if unreached.Len() == 0 {
		return ""
	}
	return describeUnreached(&unreached)
}

// describeUnreached formats a list of unreachable nodes with the causes. The text contains no host names or paths.
func describeUnreached(nodes *errtext.ErrorList) string {
	return "this node cannot reach " + nodes.String()
}

// addOutages updates an overview to mark the members that this node cannot reach. An otherwise healthy member is marked only
// after Config.ReportWait, so that a single slow reply is not reported.
func (c *Cluster) addOutages(overview *wire.Overview) {
	for i, node := range overview.Nodes {
		lasted, err := c.others.OutageDuration(node.Name)
		passing := node.Healthy && lasted < c.cfg.ReportWait
		if err == nil || passing || node.Unreachable != "" {
			continue
		}

		text := fmt.Sprintf("%s cannot reach %s: %.1000v", c.cfg.Name, node.Name, err)
		overview.Nodes[i].Unreachable = strings.ToValidUTF8(text, "?")
	}
}

// FetchNodeProfiles returns the Config.Profile of this node and of the other members in an overview, by name. It leaves out
// members that do not answer.
func (c *Cluster) FetchNodeProfiles(ctx context.Context, overview wire.Overview) map[string]peerrpc.NodeProfile {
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

	profiles := make(map[string]peerrpc.NodeProfile)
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
