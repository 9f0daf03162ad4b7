package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/nodeconfig"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
)

type recoverOptions struct {
	config               string
	force, ignoreBackups bool
}

func newClusterRecoverCommand(a *program.Session) *cobra.Command {
	var o recoverOptions
	c := &cobra.Command{
		Use:   "recover --config FILE",
		Short: "recover from permanent loss of quorum",
		Long: `Makes a stopped node's data the registry's data, with this node as its only member. It is the
last resort, when a majority of the voters will never come back. What the lost nodes had
acknowledged and this one never got is lost: take the node that is furthest. A majority that
comes back later must not be started again with its old data.

  1. Ask each node that is left how far it is: the column last of dcann cluster status. The
     highest term is furthest, and among equal terms the highest entry. Then stop them all.
  2. Recover on the one that is furthest, and start it: it leads alone.
  3. Empty each other node with dcann cluster reset, start it, and dcann cluster join it.
  4. The log has a new origin now: give witnesses and users the new log line of the trust file.

The survivor may be a read replica. It becomes a voter, so first delete its setting replica, and
give it the voters' checkpoint-key and log-host; until then the command refuses. Also copy their
settings witnesses, zone and zone-root. The node keeps every entry of its Raft log.

Do it on one node only: two that are recovered are two registries. So the command first asks
the other nodes that this one knows, for a few seconds. It changes nothing when a majority of
the voters, this node included, is there, or when one says that somebody leads. Then start
this node instead. --force does not ask.

The command also compares the node with the files in its backup-dir. It changes nothing if those
have later writes, or cannot be listed: dcann restore may then lose less.`,
		Example: `  dcann cluster recover --config D/n2/node.yaml
  dcann serve --config D/n2/node.yaml
  dcann cluster join --config D/n2/node.yaml n1=127.0.0.1:7501`,
		Args: cli.Exactly(),
	}

	c.Flags().StringVar(&o.config, "config", "", "file that the node is started with (dcann serve --config)")
	c.Flags().BoolVar(&o.force, "force", false, "without asking the others whether they are lost")
	c.Flags().BoolVar(&o.ignoreBackups, "ignore-backups", false, "even if the backups have later writes, or cannot be listed")

	c.RunE = func(c *cobra.Command, _ []string) error { return runRecover(c.Context(), a, o) }
	c.PreRunE = func(c *cobra.Command, _ []string) error { return a.FromEnv(c.Flags().Lookup("config")) }
	cli.Required(c, "config")
	return c
}

func runRecover(ctx context.Context, a *program.Session, o recoverOptions) error {
	config, settings, err := nodeconfig.SettingsOf(a, o.config)
	if err != nil {
		return err
	}

	options := node.RecoverOptions{Force: o.force}
	if !o.ignoreBackups {
		options.Check = func(survivor node.Survivor) error {
			return compareWithBackups(ctx, a, settings, config.Name, survivor)
		}
	}

	done, err := node.RecoverWith(ctx, config, options)
	if errors.Is(err, registry.Conflict) {
		return fmt.Errorf("%w; add --force to continue anyway", err)
	}
	if err != nil {
		return program.ConfigError(err)
	}

	without := "as before"
	if len(done.Without) > 0 {
		without = "without " + strings.Join(done.Without, ", ")
	}
	a.Say("node %s is now the only member of the cluster (%s), from Raft log index %d. Start it, "+
		"then empty the other nodes (dcann cluster reset --config FILE) and join them to it. "+
		"If the voters have changed, end with dcann cluster update-config",
		config.Name, without, done.Last)
	a.Say("the registry will sign its log under a new origin (log name). Print its new trust file with dcann trust, " +
		"and send it to the registry's witnesses, its users and the board of its root zone")
	return nil
}
