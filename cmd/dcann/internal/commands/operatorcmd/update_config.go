package operatorcmd

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/provision"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// updateConfigHint returns advice on updating the configuration files after the voters change. Its argument is the configuration
// file of the node that the command called.
func updateConfigHint(file string) string {
	if onReadOnlyMount(file) {
		return "list all voters at the source of these read-only settings: " + updateAtSource("NAME=HOST:PORT,…")
	}
	return "run dcann cluster update-config --config FILE on every node's machine"
}

func updateAtSource(voters string) string {
	return "dcann cluster update-config --node " + voters + " D/*/node.yaml"
}

// onReadOnlyMount reports whether path is on a read-only file system, as configuration files in a container are.
func onReadOnlyMount(path string) bool {
	const readOnly = 1 // ST_RDONLY on Linux, MNT_RDONLY on macOS
	var mount syscall.Statfs_t
	return syscall.Statfs(path, &mount) == nil && mount.Flags&readOnly != 0
}

// updateConfig holds the flags of "dcann cluster update-config".
type updateConfig struct {
	node   nodeFlags
	voters []string
}

func newClusterUpdateConfigCommand(a *program.Session) *cobra.Command {
	var u updateConfig
	c := &cobra.Command{
		Use:   "update-config --config FILE [FILE…]",
		Short: "update the list of voters in configuration files",
		Long: `Writes the cluster's current voters into the node setting of each FILE, or of the --config file if
there are no arguments. Run it on every node's machine after a voter joins or leaves. A node needs
this list when it starts with an empty disk or from a backup. No restart is needed unless an address
in the list has changed.

If no node is running, as in the dcann cluster init directory or before a restore, pass the voters
with --node. The command prints them in that format.

If a voter's address changes, its node-address setting follows. Other settings, comments, and each
file's mode and owner are preserved. If any file would become invalid, no file is changed.`,
		Example: `  dcann cluster update-config --config /etc/dcann/node.yaml
  dcann cluster update-config --config D/n1/node.yaml D/*/node.yaml
  dcann cluster update-config --node n1=10.0.0.1:7500,n2=10.0.0.2:7500,n4=10.0.0.4:7500 D/*/node.yaml`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE:        func(c *cobra.Command, paths []string) error { return u.run(a, c, paths) },
	}

	u.node.add(c)
	c.Flags().StringSliceVar(&u.voters, "node", nil, "all voters, as `NAME=HOST:PORT,…`, instead of querying the cluster")
	return c
}

func (u *updateConfig) run(a *program.Session, c *cobra.Command, paths []string) error {
	voters, cluster, err := u.findVoters(a, c)
	if err != nil {
		return err
	}

	if len(paths) == 0 {
		if u.node.file == "" {
			return errtag.Usagef("%s needs the settings files to update: see %s --help", c.CommandPath(), c.CommandPath())
		}
		paths = []string{u.node.file}
	}

	texts := map[string][]byte{}
	for _, path := range paths {
		text, changed, err := provision.RenderSettingsWithVoters(provisionEnv(a), path, voters, cluster)
		if err != nil {
			return fmt.Errorf("%w; no file was changed", err)
		}
		if changed && onReadOnlyMount(path) {
			return errtag.Usagef("%s is mounted read-only: where it comes from, run %s",
				path, updateAtSource(provision.FormatPeersCommaSeparated(voters)))
		}
		if changed {
			texts[path] = text
		}
	}

	updated := slices.Sorted(maps.Keys(texts))
	for i, path := range updated {
		if err := provision.ReplaceSettingsFile(path, texts[path]); err != nil {
			return fmt.Errorf("cannot write %s, after %d of %d files were updated: %w", path, i, len(updated), err)
		}
	}

	return a.Show(map[string][]string{"voters": provision.FormatPeers(voters), "updated": updated}, func(w io.Writer) {
		_ = program.PrintLine(w, "voters: %s", provision.FormatPeersCommaSeparated(voters))
		for _, path := range paths {
			if texts[path] != nil {
				_ = program.PrintLine(w, "%s: updated", path)
			} else {
				_ = program.PrintLine(w, "%s: up to date", path)
			}
		}
	})
}

// findVoters returns the voters given with --node, or else queries the leader for them. With --node, the returned cluster is the
// zero value.
func (u *updateConfig) findVoters(a *program.Session, c *cobra.Command) (voters []peerrpc.Peer,
	cluster wire.Overview, err error) {
	if c.Flags().Changed("node") {
		if len(u.voters) == 0 {
			return nil, cluster, errtag.Usagef("--node is empty: list all voters, or omit it to ask the cluster")
		}
		voters, err = nodeconfig.ParsePeers(u.voters)
		return voters, cluster, err
	}

	op, err := u.node.client(a, c)
	if err != nil {
		return nil, cluster, err
	}

	// Removing the leader causes an election, which may still be going on.
	electing := func(err error) (bool, time.Duration) {
		return errors.Is(err, registry.Unavailable) && !cluster.Removed, 0
	}
	err = retry.Run(c.Context(), a.RetryPolicy(electing), func() (err error) {
		if cluster, err = op.overview(c.Context()); err != nil {
			return err
		}
		if voters, err = votersOf(cluster); err != nil {
			return fmt.Errorf("%w, so the voters are not certain: see dcann cluster status, or give them with --node", err)
		}
		return nil
	})
	return voters, cluster, err
}

// votersOf returns the voters in an overview. The error's kind is Unavailable if the list of voters may be outdated, or is about
// to change.
func votersOf(o wire.Overview) (voters []peerrpc.Peer, _ error) {
	if err := checkLeaderAnswered(o); err != nil {
		return nil, err
	}

	for _, n := range o.Nodes {
		if n.Voter {
			voters = append(voters, peerrpc.Peer{Name: n.Name, Address: n.Address})
		} else if n.Heard != nil && !n.Replica {
			return nil, registry.Errorf(registry.Unavailable, "node %s is still joining", n.Name)
		}
	}
	return voters, nil
}
