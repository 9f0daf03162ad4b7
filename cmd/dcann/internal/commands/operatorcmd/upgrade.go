package operatorcmd

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxContactAge is how long a member's reported version is trusted after the leader's last contact with that member. The limit is
// needed because a member that is down may come back running another release.
const maxContactAge = 3 * time.Second

// contactTimeout is how long the command waits for the leader to hear from all members.
const contactTimeout = 3 * time.Second

func newClusterUpgradeCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "upgrade --config FILE",
		Short: "raise the cluster version after all nodes are upgraded",
		Long: `Completes a rolling upgrade: run it once, after you have upgraded and restarted the nodes one at a
time. It raises the cluster version to the highest that all members support, which enables that
version's features. Afterwards, releases that do not support that version refuse to start on this
data.

If members with an older release hold the version back, the command raises it as far as they allow,
names them, and exits with 1. It changes nothing while a member is unreachable. JSON and metrics
call the cluster version "level".`,
		Example:     `  dcann cluster upgrade --config D/n1/node.yaml`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	return atNode(a, c, func(ctx context.Context, op *admin, _ []string) error {
		o, next, limit, err := op.nextVersion(ctx)
		if err != nil {
			return err
		}

		done := fmt.Sprintf("the cluster version is %d already", next)
		if next != o.ClusterVersion {
			if err := op.Call(ctx, http.MethodPost, wire.PathClusterVersion, next, nil); err != nil {
				return err
			}
			done = fmt.Sprintf("the cluster version is %d, it was %d", next, o.ClusterVersion)
		}

		raised := map[string]any{"level": next, "before": o.ClusterVersion, "limit": limit}
		if !slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return n.MaxClusterVersion > next }) {
			return a.ReportSuccess(raised, "%s; %s", done, limit)
		}
		if err := a.ReportSuccess(raised, "%s", done); err != nil {
			return err
		}
		return fmt.Errorf("%s: upgrade and restart those nodes, and run this command again", limit)
	})
}

// nextVersion retries clusterVersionFor for up to contactTimeout, because a new leader may not have heard from all members yet.
func (o *admin) nextVersion(ctx context.Context) (seen wire.Overview, next uint32, limit string, err error) {
	// Retry only if the node responded. adminrpc.Client already retries requests that get no response.
	reached := false
	policy := retry.Policy{For: contactTimeout, First: 100 * time.Millisecond,
		If: func(error) (bool, time.Duration) { return reached, 0 }}
	err = retry.Run(ctx, policy, func() (err error) {
		seen, err = o.overview(ctx)
		reached = err == nil
		if reached {
			next, limit, err = clusterVersionFor(seen)
		}
		return err
	})
	return seen, next, limit, err
}

// clusterVersionFor returns the highest cluster version that all members support, but never less than the current one. It also
// returns a text that explains what prevents a higher version. The error's kind is Unavailable if there is no leader, or if the
// leader has not heard from a member recently.
func clusterVersionFor(o wire.Overview) (next uint32, limit string, err error) {
	if o.Leader == "" || len(o.Nodes) == 0 {
		return 0, "", registry.Errorf(registry.Unavailable, "node %s knows of no leader: start a majority of the voters, "+
			"so that they can elect one", o.Node)
	}

	var least, newest uint32
	var holding, silent []string
	for _, n := range o.Nodes {
		heardRecently := n.Heard != nil && time.Duration(*n.Heard)*time.Millisecond <= maxContactAge
		heard := n.Leader || heardRecently
		if !heard || n.MaxClusterVersion == 0 {
			silent = append(silent, n.Name)
			continue
		}
		if least == 0 || n.MaxClusterVersion < least {
			least = n.MaxClusterVersion
			holding = nil
		}
		if n.MaxClusterVersion == least {
			holding = append(holding, fmt.Sprintf("%s (release %s)", n.Name, n.Version))
		}
		newest = max(newest, n.MaxClusterVersion)
	}
	if len(silent) > 0 {
		return 0, "", registry.Errorf(registry.Unavailable, "some nodes were not heard from lately: %s. "+
			"Their releases are unknown, so the cluster stays at version %d. Start them, "+
			"or remove each node that does not come back (dcann cluster remove --config FILE %s)",
			strings.Join(silent, ", "), o.ClusterVersion, silent[0])
	}

	limit = "all members know no higher one"
	if newest > least {
		limit = fmt.Sprintf("cluster version %d waits for a newer release on %s", newest, strings.Join(holding, ", "))
	}
	return max(least, o.ClusterVersion), limit, nil
}
