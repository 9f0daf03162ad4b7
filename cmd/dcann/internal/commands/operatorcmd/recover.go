package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
)

type recoverOptions struct {
	config               string
	force, ignoreBackups bool
}

// recoverResult is the output of "dcann cluster recover".
type recoverResult struct {
	Node    string   `json:"node"`
	Last    uint64   `json:"last"` // last Raft log index
	Removed []string `json:"removed"`
}

func newClusterRecoverCommand(a *program.Session) *cobra.Command {
	var o recoverOptions
	c := &cobra.Command{
		Use:   "recover --config FILE",
		Short: "recover from permanent loss of quorum",
		Long: `Turns a stopped node into a single-member cluster with that node's data. Use it only as a last
resort, when a majority of the voters is permanently lost. Acknowledged writes that never reached
this node are lost. Never restart the lost nodes with their old data.

  1. Run dcann cluster status on each surviving node, and compare the "last" column. The most
     up-to-date node has the highest term, then the highest index. Stop all survivors.
  2. Run this command on the most up-to-date node, and start it. It becomes the leader.
  3. For each other node, run dcann cluster reset, start it, and run dcann cluster join.
  4. The registry's signed log now has a new name (origin). In a federation, send the board the
     output of dcann zone entry. Otherwise, send the output of dcann trust --from D/trust.txt
     --registry URL to witnesses and users.

Recover only one node: recovering two creates two separate registries. The command first probes the
other known nodes for a few seconds. It refuses to run if a majority of the voters is reachable,
counting this node, or if any node reports a leader. In that case, just start this node. --force
skips the check.

The command also refuses if backup-dir has later writes than the node, or cannot be listed, because
dcann restore may lose less data.

You can recover a read replica, which becomes a voter and keeps its whole Raft log. First remove its
replica setting, and give it the voters' checkpoint-key and log-host; the command refuses until you
do. Also copy their witnesses, zone and zone-root settings.`,
		Example: `  dcann cluster recover --config D/n2/node.yaml
  dcann serve --config D/n2/node.yaml
  dcann cluster join --config D/n2/node.yaml n1=127.0.0.1:7501`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}

	c.Flags().StringVar(&o.config, "config", "", "the node's configuration file (as for dcann serve --config)")
	c.Flags().BoolVar(&o.force, "force", false, "skip the check that the other nodes are down")
	c.Flags().BoolVar(&o.ignoreBackups, "ignore-backups", false, "recover even if the backups have later writes, or cannot be listed")

	c.RunE = func(c *cobra.Command, _ []string) error { return runRecover(c.Context(), a, o) }
	c.PreRunE = func(c *cobra.Command, _ []string) error { return a.SetFlagFromEnv(c.Flags().Lookup("config")) }
	cli.RequireFlags(c, "config")
	return c
}

func runRecover(ctx context.Context, a *program.Session, o recoverOptions) error {
	config, settings, err := nodeconfig.LoadConfigAndBackupSettings(a, o.config)
	if err != nil {
		return err
	}

	check := func(survivor node.SurvivorInfo) error {
		if !o.ignoreBackups {
			if err := compareWithBackups(ctx, a, settings, config, survivor); err != nil {
				return err
			}
		}
		return cli.ConfirmDestructiveAction(ctx, a, "node %s becomes the only member. Writes that only the other nodes have are lost, "+
			"and the log gets a new name, which all clients must learn", config.Name)
	}

	done, err := node.Recover(ctx, config, node.RecoverOptions{Force: o.force, Check: check})
	if errors.Is(err, registry.Conflict) {
		return fmt.Errorf("%w; add --force to continue anyway", err)
	}
	if err != nil {
		return program.ClassifyConfigError(err)
	}

	without := "as before"
	if len(done.Dropped) > 0 {
		without = "without " + strings.Join(done.Dropped, ", ")
	}
	a.Say("node %s is now the only member of the cluster (%s), from Raft log index %d. Start it, "+
		"then empty the other nodes (dcann cluster reset --config FILE) and join them to it. "+
		"If the voters have changed, end with dcann cluster update-config",
		config.Name, without, done.LastIndex)
	a.Say("the registry will sign its log under a new origin (log name)")
	a.Say(newLogAdvice)
	return a.Show(recoverResult{config.Name, done.LastIndex, done.Dropped}, func(io.Writer) {})
}

// newLogAdvice explains how to get clients to accept the new log that a restore or a recovery starts.
const newLogAdvice = "once the registry runs, first resubmit any lost policies. In a federation, then send the board the output of " +
	"dcann zone entry. Otherwise, send the output of dcann trust --from D/trust.txt --registry URL to the registry's witnesses and users"
