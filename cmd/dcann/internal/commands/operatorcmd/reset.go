package operatorcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterResetCommand(a *program.Session) *cobra.Command {
	var from nodeFlags
	var purge, force bool
	c := &cobra.Command{
		Use:   "reset --config FILE [--purge]",
		Short: "empty a stopped node, and keep its old data aside",
		Long: `Empties a stopped node, so that it can rejoin its cluster or be restored from a backup. The Raft log
and the state are moved to old-data-TIME in the data directory; keys and other files stay. A reset
node never bootstraps a new registry.

The old data uses disk space, and keeps personal data that is later erased from the registry, so
/readyz and dcann cluster status warn about it. --purge deletes it permanently, and never touches
the node's live data. Because it may be the only copy, --purge refuses until the node is running
again as a member with data.

To undo a reset, stop the node, and reset it again if it has been started or restored since. Then
move the contents of old-data-TIME back into the data directory, and remove the empty subdirectory.

If the command is interrupted, rerun it. If the node is already empty, it succeeds and creates no
old-data-TIME.`,
		Example: `  dcann cluster reset --config D/n1/node.yaml
  dcann serve --config D/n1/node.yaml &
  dcann cluster reset --config D/n1/node.yaml --purge`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	c.Flags().StringVar(&from.file, "config", "", "the node's configuration file (as for dcann serve --config)")
	c.Flags().BoolVar(&purge, "purge", false, "only delete the old data from earlier resets, once the node is running again")
	c.Flags().BoolVar(&force, "force", false, "with --purge: do not require a running member, as for a full disk or a retired node")

	c.RunE = func(c *cobra.Command, _ []string) error {
		config, err := nodeconfig.LoadConfig(a, from.file)
		if err != nil {
			return err
		}

		switch {
		case purge && force:
			return runPurge(a, config, func() error { return nil })
		case purge:
			return runPurge(a, config, func() error { return checkRefilled(a, c, &from) })
		case force:
			return errtag.Usagef("--force works only with --purge")
		}
		return runReset(a, config)
	}
	c.PreRunE = func(c *cobra.Command, _ []string) error { return a.SetFlagFromEnv(c.Flags().Lookup("config")) }
	cli.RequireFlags(c, "config")
	return c
}

func runReset(a *program.Session, config node.Config) error {
	oldData, err := node.ResetData(config)
	if err != nil {
		return program.ClassifyConfigError(err)
	}

	shown := map[string]string{"oldData": oldData}
	if oldData == "" {
		return a.ReportSuccess(shown, "the node is empty already: there are no data in %s", config.Data)
	}
	return a.ReportSuccess(shown, "the node is empty now, and its old data are in %s. Start it to rejoin its cluster, or run dcann restore. "+
		"Once the registry works, delete the old data with dcann cluster reset --config FILE --purge. "+
		"To undo the reset now, move the content of that directory back into %s", oldData, config.Data)
}

// checkRefilled returns nil once a reset node has rejoined the cluster, holds data, and has a leader. It retries until --retry
// expires.
func checkRefilled(a *program.Session, c *cobra.Command, from *nodeFlags) error {
	op, err := from.client(a, c)
	if err == nil {
		err = retry.Run(c.Context(), a.RetryPolicy(retry.IfErrorIs(registry.Unavailable)), func() error {
			o, err := op.overview(c.Context())
			hasData := slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return n.Name == o.Node && n.Applied > 0 })
			if err == nil && (!hasData || o.Leader == "" || o.Removed) {
				return registry.Errorf(registry.Unavailable, "the node has no new data yet, or knows no leader")
			}
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("nothing was deleted, because the old data may be the only copy: %w. "+
			"First join or restore the node, and start it. If the disk is too full for that, or the node is retired, add --force", err)
	}
	return nil
}

func runPurge(a *program.Session, config node.Config, check func() error) error {
	deleted, err := node.PurgeOldData(config, check)
	if err != nil {
		return program.ClassifyConfigError(err)
	}

	if len(deleted) == 0 {
		return a.ReportSuccess(map[string][]string{"deleted": {}},
			"there are no old data in %s, so nothing was deleted. --purge never empties a node", config.Data)
	}
	return a.ReportSuccess(map[string][]string{"deleted": deleted}, "deleted the old data in %s", strings.Join(deleted, " and "))
}
