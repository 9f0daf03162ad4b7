package operator

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/node"
)

func newClusterResetCommand(a *cli.Session) *cobra.Command {
	var file string
	var purge bool
	c := &cobra.Command{
		Use:   "reset --config FILE [--purge]",
		Short: "empty a stopped node, and keep its old data aside",
		Long: `Empties a stopped node, so that it can join its cluster again or be restored from a backup. The
Raft log and the state move into the subdirectory old-data-TIME of the data directory. Keys and
other files stay. The emptied node never bootstraps a new registry. If the command is interrupted,
run it again. On a node without data it succeeds, and keeps nothing.

The old data take disk space, and erasures do not reach them. So /readyz and dcann cluster status
warn until you delete them with --purge. That also works while the node runs, and never touches
the data that the node uses.

To undo a reset, stop the node, and reset it again if it was started or restored since. Then move
the content of old-data-TIME back into the data directory, and remove the empty subdirectory.`,
		Example: `  dcann cluster reset --config D/n1/node.yaml
  dcann cluster reset --config D/n1/node.yaml --purge`,
		Args: cli.Exactly(),
	}

	c.Flags().StringVar(&file, "config", "", "file that the node is started with (dcann serve --config)")
	c.Flags().BoolVar(&purge, "purge", false, "only delete the old data of earlier resets; the node may be running")

	c.RunE = func(*cobra.Command, []string) error {
		config, err := serve.ConfigOf(a, file)
		if err != nil {
			return err
		}
		if purge {
			return runPurge(a, config)
		}
		return runReset(a, config)
	}
	c.PreRunE = func(c *cobra.Command, _ []string) error { return a.FromEnv(c.Flags().Lookup("config")) }
	cli.Required(c, "config")
	return c
}

func runReset(a *cli.Session, config node.Config) error {
	oldData, err := node.Reset(config)
	if err != nil {
		return cli.ConfigError(err)
	}

	shown := map[string]string{"oldData": oldData}
	if oldData == "" {
		return a.Did(shown, "the node is empty already: there are no data in %s", config.Data)
	}
	return a.Did(shown, "the node is empty now, and its old data are in %s. Start it to rejoin its cluster, or run dcann restore. "+
		"Once the registry works, delete the old data with dcann cluster reset --config FILE --purge. "+
		"To undo the reset now, move the content of that directory back into %s", oldData, config.Data)
}

func runPurge(a *cli.Session, config node.Config) error {
	deleted, err := node.PurgeOldData(config)
	if err != nil {
		return cli.ConfigError(err)
	}

	if len(deleted) == 0 {
		return a.Did(map[string][]string{"deleted": {}},
			"there are no old data in %s, so nothing was deleted. --purge never empties a node", config.Data)
	}
	return a.Did(map[string][]string{"deleted": deleted}, "deleted the old data in %s", strings.Join(deleted, " and "))
}
