package servecmd

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/node"
)

// NodeKind describes the server that "dcann serve" runs.
var NodeKind = settings.Kind{Name: "node", CommandName: "serve", Watchdog: 30 * time.Second, Ballast: 64 << 20, WaitsForDisk: true,
	NewStandalone: func() settings.StandaloneServer { return new(nodeRole) }}

func NewCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "serve --data DIR",
		Short: "run a registry node",
		Long: `Runs a registry node. All persistent data is stored under --data.

The first start needs the registry's signed policy (dcann policy new). For a test registry, use
--dev instead, which creates the accreditation key DATA/accreditation.pem. For a cluster,
dcann cluster init writes each node's --config file. Without --node-listen, the node runs
standalone.

Every flag can also be set as an environment variable (DCANN_ plus its name in upper case, with _
for -), or under its name in the --config YAML file. Flags override the environment, which overrides
the file. Paths in the file are relative to its directory.

SIGTERM or SIGINT shuts the node down gracefully; the same signal again stops it immediately. SIGHUP
never stops the node: it reloads changed certificates, keys and CAs, which also happens
automatically every 2 s. Other settings need a restart.

Logs go to standard error. Logging never blocks the node: if the reader is too slow, lines are
dropped, and their number is logged.`,
		Example: `  dcann serve --dev --country xz --data ./d
  dcann serve --data /var/lib/dcann --policy fr.jwt --http :443 --tls-cert c.pem --tls-key k.pem
  DCANN_DATA=/var/lib/dcann dcann serve --config /etc/dcann.yaml
  dcann serve --config cluster/n1/node.yaml`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves, cli.SIGHUPReloadAnnotation: "true"},
	}
	s := NodeKind.NewSettings(a)
	c.Flags().AddFlagSet(s.Flags)
	c.RunE = func(c *cobra.Command, args []string) error {
		s.Role.(*nodeRole).nodesInFile = !nodeconfig.IsSetByFlagOrEnv(a, s.Flags.Lookup("node"))
		return s.Serve(c.Context(), args)
	}
	return c
}

// nodeRole holds the settings of a node.
type nodeRole struct {
	flags       nodeconfig.Settings
	config      node.Config // set by Check
	nodesInFile bool        // true if no flag or environment variable lists the nodes
}

func (r *nodeRole) Add(s *settings.Settings) {
	r.flags.AddFlags(s.Flags)
	s.Forecast = r.forecast
}

func (r *nodeRole) Check(s *settings.Settings) (err error) {
	if r.config, err = r.flags.NodeConfig(); err != nil {
		return err
	}

	c := r.config
	s.Common = r.flags.Flags
	s.Backups = r.flags.Backups
	s.ReadyFile = r.flags.ReadyFile
	s.Delay = c.ShutdownDelay
	s.Service = httpservice.Config{Data: c.Data, HTTP: c.HTTP, TLSCert: c.TLSCert, TLSKey: c.TLSKey, Grace: c.ShutdownGrace}
	s.Unit = settings.SystemdUnit{Description: "DCANN registry, node " + c.Name, Waits: true, Founds: true, Addresses: []string{c.NodeListen}}
	if socket, ok := strings.CutPrefix(c.Admin, "unix:"); ok {
		s.Unit.Writes = []string{filepath.Dir(socket)}
	}
	return nil
}

// Load reads the checkpoint key on the node's behalf, because the node itself reads only unencrypted PKCS#8.
func (r *nodeRole) Load(s *settings.Settings) (err error) {
	c := &r.config
	s.Session.Keyring().UseShortSSHAgentTimeout()
	if c.CheckpointKey == "" {
		return nil
	}
	if c.CheckpointSigner, err = s.Session.Keyring().ReadPrivateKey(c.CheckpointKey); err != nil {
		c.CheckpointKey = "" // clear the setting, so that r.forecast does not repeat this error
		return errtag.Usagef("checkpoint-key: %w", err)
	}
	return nil
}

// The method forecast checks the node's files before a start. It warns if a voter's data is older than its backups. It also warns
// if a node without data would wait to be bootstrapped manually, although the settings do not request a manual bootstrap.
func (r *nodeRole) forecast(s *settings.Settings) []error {
	c := r.config
	all := append(c.CheckFiles(), s.Backups.CheckEncryptionConfigured(c.RegistryCountry(), c.Data))
	if entries, _ := os.ReadDir(c.Data); len(entries) == 0 && !c.Replica && !c.ManualFounding && c.RequiresManualBootstrap() {
		warning := "this node has no data, so it will wait for its cluster, for dcann restore, or for dcann cluster found"
		if c.Admin == node.AdminSocketDisabled {
			warning += ", which needs the setting admin"
		}
		all = append(all, settings.Warning(warning))
	}
	if err := node.CheckNoNewerBackups(c, backups.ListLocalFileNames(backupflags.NewBackupEnv(s.Session, s.Backups), s.Backups.Dir)); err != nil {
		all = append(all, settings.Warning(settings.RollbackWarningPrefix+err.Error()))
	}
	return all
}

func (r *nodeRole) Open(ctx context.Context, s *settings.Settings, p *server.Process) (server.Server, error) {
	c := r.config
	c.MemoryLimit = p.MemoryLimit
	c.OnLock = p.ClearReadyFile
	c.MarkerDir, _, _ = strings.Cut(p.Env["STATE_DIRECTORY"], ":")
	c.Release = s.Session.Release
	if r.nodesInFile && len(c.Nodes) > 0 {
		c.ListedNodes = nodeconfig.NodeListReloadFunc(s.Flags.Lookup("config").Value.String())
	}
	if dir := s.Backups.Dir; dir != "" {
		env := backupflags.NewBackupEnv(s.Session, s.Backups)
		c.ListBackups = func(ctx context.Context, series string, since time.Time) ([]string, error) {
			return backups.ListNodeFileNames(ctx, env, dir, series, since)
		}
		c.CheckFounding = func(ctx context.Context) error {
			if err := backups.CheckNoRegistryBackups(ctx, env, dir); !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return nil // a new registry may start before the backup directory exists
		}
	}
	return node.Open(ctx, c, p.Version, p.Log)
}
