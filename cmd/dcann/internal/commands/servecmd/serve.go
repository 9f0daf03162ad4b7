package servecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node"
)

func NewCommand(a *program.Session) *cobra.Command {
	var s nodeconfig.Settings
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
		Args:        cli.Exactly(),
		Annotations: map[string]string{cli.Effect: cli.Serves},
	}
	s.Add(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		lines := settings.QueueLog(a)
		nodesInFile := !nodeconfig.IsGiven(a, c.Flags().Lookup("node"))
		if err := settings.Configure(a, c.LocalNonPersistentFlags()); err != nil {
			return err
		}
		config, err := s.NodeConfig()
		if err != nil {
			a.LogsJSON = false // a mistake in the settings is text, as in dcann config check
			return err
		}
		if err := readCheckpointKey(a, &config); err != nil {
			return err
		}
		if nodesInFile && len(config.Nodes) > 0 {
			config.ListedNodes = nodeconfig.NodesReader(c.Flags().Lookup("config").Value.String())
		}
		if s.Backups.Dir != "" {
			config.CheckFounding = func(ctx context.Context) error { return checkFounding(ctx, a, s.Backups) }
			config.ListBackups = func(ctx context.Context) ([]string, error) {
				return backups.ListNames(ctx, backupflags.Env(a, s.Backups), s.Backups.Dir, "")
			}
		}
		config.MarkDir, _, _ = strings.Cut(a.Env["STATE_DIRECTORY"], ":")
		log, err := s.Logger(lines)
		if err != nil {
			return err
		}
		settings.SetDefaultLog(log) // some libraries use it, and would block on stderr

		const ballastBytes = 64 << 20
		config.MemoryLimit = settings.LimitMemory(a, log)
		settings.CollectLessOften(a, ballastBytes, config.MemoryLimit)
		defer runtime.KeepAlive(settings.Ballast(a, ballastBytes, config.MemoryLimit))
		return run(c.Context(), a, config, s.ReadyFile, log)
	}
	return c
}

// checkFounding is node.Parts.CheckFounding. A new registry may start before its operator has made the directory for backups.
func checkFounding(ctx context.Context, a *program.Session, where settings.BackupSettings) error {
	err := backups.CheckNoRegistry(ctx, backupflags.Env(a, where), where.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// readCheckpointKey reads the key in place of the node, which takes only PKCS#8 without a seal.
func readCheckpointKey(a *program.Session, c *node.Config) (err error) {
	a.Keyring().SetUnattended()
	if c.CheckpointKey != "" {
		if c.CheckpointSigner, err = a.Keyring().ReadKey(c.CheckpointKey); err != nil {
			return program.Usagef("checkpoint-key: %w", err)
		}
	}
	return nil
}

// run runs a node until ctx is done. When the node can answer, run writes the ready file and tells the
// service manager.
func run(ctx context.Context, a *program.Session, config node.Config, readyFile string, log *slog.Logger) (err error) {
	if err := settings.ClearReadyFile(readyFile); err != nil {
		return err
	}
	manager, err := settings.NewNotifier(a)
	if err != nil {
		return program.Usage(err)
	}
	defer manager.Close()

	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // for the whole life of the process: SIGHUP must never end a node
	ctx, stop := context.WithCancel(ctx)
	starting, started := context.WithCancel(ctx)
	defer started()
	var work sync.WaitGroup
	defer work.Wait()
	defer stop()
	work.Go(func() { manager.Starting(starting) })

	manager.Send("STATUS=opening the registry")
	n, err := node.Open(ctx, config, a.Version, log)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil // stopped before it was open
	case err != nil:
		return program.ConfigError(err)
	}
	closed := make(chan struct{})
	defer close(closed)
	defer func() { err = errors.Join(err, n.Close()) }()

	manager.Send("STATUS=waiting until the registry can be read and written")
	go func() {
		if hangs(closed, n.Broken(), ctx.Done(), config) { // all that it has acknowledged is on disk
			log.Error("the node cannot shut down because its disk hangs: the process is ended")
			a.AtEnd()
			os.Exit(program.ExitUnavailable)
		}
	}()

	var announced error
	work.Go(func() { reloadOn(ctx, hangups, n) })
	work.Go(func() { manager.Live(ctx, n.Alive) })
	work.Go(func() {
		select {
		case <-n.Ready():
			settings.OverlapDiskWaits(a) // not earlier: more threads slow down the loading of the state
			if err := settings.Announce(program.Readiness{HTTP: n.URL(), Admin: n.Admin(), Country: n.Country()}, readyFile); err != nil {
				announced = fmt.Errorf("--ready-file: %w", err)
				stop() // nobody would learn that the node is ready
				break
			}
			started()
			a.WarnOfIdlePassphrase()
			manager.Send("READY=1\nSTATUS=answering at " + n.URL())
			<-ctx.Done()
		case <-ctx.Done():
		}
		manager.Send("STOPPING=1\nSTATUS=stopping")
	})

	err = n.Run(ctx)
	stop()
	work.Wait()
	return errors.Join(program.ConfigError(err), program.ConfigError(announced), settings.Unannounce(readyFile))
}

// reloadOn makes n look for new certificates at every signal, until ctx is done.
func reloadOn(ctx context.Context, signals <-chan os.Signal, n *node.Node) {
	for {
		select {
		case <-signals:
			n.Reload()
		case <-ctx.Done():
			return
		}
	}
}

// How much longer than ShutdownGrace a node may take to end: if it is broken, and if it is stopped and flushes.
const (
	brokenGrace = 10 * time.Second
	stopGrace   = 35 * time.Second
)

// hangs waits until a node is closed. It returns true if that takes too long after the node broke or was stopped.
func hangs(closed, broken, stopped <-chan struct{}, config node.Config) bool {
	grace := config.ShutdownGrace
	select {
	case <-broken:
		grace += brokenGrace
	case <-stopped:
		grace += config.ShutdownDelay + stopGrace
	}
	select {
	case <-time.After(grace):
		return true
	case <-closed:
		return false
	}
}
