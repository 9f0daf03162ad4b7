package operator

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// heardLately is how recently the leader must have heard from a member for its reported level to count. A
// member that is down may come back with another release.
const heardLately = 3 * time.Second

// heardPatience is how long the command waits until the leader has heard from all members.
const heardPatience = 3 * time.Second

func newClusterUpgradeCommand(a *cli.Session) *cobra.Command {
	var node nodeFlags
	c := &cobra.Command{
		Use:   "upgrade --config FILE",
		Short: "raise the level of the state, once every member runs a release that knows it",
		Long: `The last step of a rolling upgrade. New releases understand the commands of older ones; what
only they know is used from the level on that all members know, and from then on an older
release does not start on this data any more. So: stop, replace and start the nodes one after
the other, then give this command once. It raises the level as far as every member allows,
says what keeps it from rising, and does nothing while a member cannot be heard.`,
		Example: `  dcann cluster upgrade --config D/n1/node.yaml`,
		Args:    cli.Exactly(),
		RunE: func(c *cobra.Command, _ []string) error {
			address, err := node.address(a, c)
			if err != nil {
				return err
			}

			op := dial(a, address, a.Timeout)
			o, level, limit, err := op.level(c.Context())
			if err != nil {
				return err
			}

			raised := map[string]any{"level": level, "before": o.Level, "limit": limit}
			if level == o.Level {
				return a.Did(raised, "the state has level %d already; %s", o.Level, limit)
			}
			if err := op.post(c.Context(), wire.PathLevel, []byte(strconv.FormatUint(uint64(level), 10))); err != nil {
				return err
			}
			return a.Did(raised, "the state has level %d, it was %d; %s", level, o.Level, limit)
		},
	}
	node.add(c)
	return c
}

// level repeats levelFor for a while, because a new leader has not heard from all members yet.
func (o *admin) level(ctx context.Context) (seen wire.Overview, level uint32, limit string, err error) {
	for end := time.Now().Add(heardPatience); ; {
		seen = wire.Overview{}
		if err := o.json(ctx, http.MethodGet, wire.PathCluster, nil, &seen); err != nil {
			return seen, 0, "", err
		}
		level, limit, err = levelFor(seen)
		if err == nil || time.Now().After(end) {
			return seen, level, limit, err
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return seen, 0, "", ctx.Err()
		}
	}
}

// levelFor returns the highest level that all members know, but never less than the present one. limit says
// what prevents a higher level. The error's kind is Unavailable if there is no leader, or if the leader has
// not heard from a member lately.
func levelFor(o wire.Overview) (level uint32, limit string, err error) {
	if o.Leader == "" || len(o.Nodes) == 0 {
		return 0, "", registry.Errorf(registry.Unavailable, "node %s knows of no leader: start a majority of the voters, "+
			"so that they can elect one", o.Node)
	}

	var least, newest uint32
	var holding, silent []string
	for _, n := range o.Nodes {
		heardRecently := n.Heard != nil && time.Duration(*n.Heard)*time.Millisecond <= heardLately
		heard := n.Leader || heardRecently
		if !heard || n.MaxLevel == 0 {
			silent = append(silent, n.Name)
			continue
		}
		if least == 0 || n.MaxLevel < least {
			least = n.MaxLevel
			holding = nil
		}
		if n.MaxLevel == least {
			holding = append(holding, fmt.Sprintf("%s (release %s)", n.Name, n.Version))
		}
		newest = max(newest, n.MaxLevel)
	}
	if len(silent) > 0 {
		return 0, "", registry.Errorf(registry.Unavailable, "some nodes were not heard from lately: %s. "+
			"Their releases are unknown, so the cluster stays at feature level %d. Start them, "+
			"or remove each node that does not come back (dcann cluster remove --config FILE %s)",
			strings.Join(silent, ", "), o.Level, silent[0])
	}

	limit = "all members know no higher one"
	if newest > least {
		limit = fmt.Sprintf("level %d waits for a newer release on %s", newest, strings.Join(holding, ", "))
	}
	return max(least, o.Level), limit, nil
}
