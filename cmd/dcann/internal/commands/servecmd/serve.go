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
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/process"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/registry"
)

// Clock stands in for the machine's clocks if it is not nil. Tests in virtual time set it, since the time since boot is real.
var Clock clock.Clocks

// serveFlags are the flags of dcann serve: the settings of node.Config, and how the process logs and reports
// that it is ready.
type serveFlags struct {
	process.Flags
	config    node.Config
	country   string
	nodes     []string
	networks  []string
	withhold  []string
	readyFile string
	backups   process.BackupSettings
}

func (s *serveFlags) add(f *pflag.FlagSet) {
	c := &s.config
	s.Flags.Add(f)
	process.AddPassphrase(f)
	f.StringVar(&c.Data, "data", "", "directory that holds the registry; one process at a time")
	f.StringVar(&c.Name, "name", node.DefaultName, "name of this node, for ever")
	f.StringVar(&c.HTTP, "http", node.DefaultHTTP, "public address, host:port; port 0 picks a free one")
	f.StringVar(&c.TLSCert, "tls-cert", "", "PEM certificate: serve HTTPS; reloaded when it changes")
	f.StringVar(&c.TLSKey, "tls-key", "", "PEM key of --tls-cert")
	f.StringVar(&c.Admin, "admin", "", "operator's address: unix:PATH, loopback host:port, or off (default unix:DATA/admin.sock)")

	f.StringVar(&s.country, "country", "", "country of the registry; must be that of the policy")
	f.StringVar(&c.Policy, "policy", "", "signed first policy, for the first start (dcann policy new)")
	f.StringVar(&c.CheckpointKey, "checkpoint-key", "", "Ed25519 key file that signs the log, the same on all voters (dcann key new)")
	f.StringVar(&c.LogHost, "log-host", "", "with --checkpoint-key: the operator's host name, with which the log's origin begins")
	f.StringVar(&c.Witnesses, "witnesses", "", "trust file whose witnesses and auditors are asked to cosign the log (dcann witness --help)")

	f.StringSliceVar(&c.Zone, "zone", nil, "URLs or absolute directories of the root zone, which the node follows and serves")
	f.StringVar(&c.ZoneRoot, "zone-root", "", "with --zone: a root of the zone that you trust, such as 1.root.json")
	f.DurationVar(&c.ZoneRefresh, "zone-refresh", 0, "how often the zone is fetched (default 1m)")
	f.StringVar(&c.CA, "ca", "", "PEM file with authorities for the zone's hosts and for witnesses, beside the system's (DCANN_CA)")
	f.BoolVar(&c.ProxyAll, "proxy-all", false, program.ProxyAllUsage)
	f.BoolVar(&c.ProxyByName, "proxy-by-name", false, program.ProxyByNameUsage)

	f.BoolVar(&c.Dev, "dev", false, "a registry to try things on: makes its own accreditation key and policy under --data")
	f.DurationVar(&c.RecoveryWindow, "recovery-window", 0, "with --dev: how long stronger keys can undo (default 72h)")

	c.MinFree = node.DefaultMinFree
	f.Var(process.Size[uint64]{Bytes: &c.MinFree}, "min-free", "free disk below which writes are refused, in bytes or as 512MiB")
	f.Var(process.Size[int64]{Bytes: &c.LogBytes}, "log-bytes", "log kept for nodes that were away, in bytes or as 256MiB (default 256MiB)")
	f.DurationVar(&c.EraseWithin, "erase-within", 0, "deadline for erased data to leave the files (default 7d, or 3 times --scrub-every if more)")
	f.DurationVar(&c.ScrubEvery, "scrub-every", 0, "shortest time between rewrites of tables with erased data; if set alone, also the longest (default 1h)")
	f.DurationVar(&c.ShutdownDelay, "shutdown-delay", 0, "how long to serve on at a stop while /readyz fails, for load balancers")
	f.DurationVar(&c.ShutdownGrace, "shutdown-grace", node.DefaultShutdownGrace, "how long requests may take to end at a stop")
	f.Var(process.Size[int64]{Bytes: &c.CacheBytes}, "cache-bytes", "memory for blocks of the state on disk (default 128MiB, or less under a memory limit)")
	f.IntVar(&c.RequestsPerSecond, "requests-per-second", 0, "limit of one address, or never for no limit (default 1000)")
	f.IntVar(&c.CreationsPerHour, "creations-per-hour", 0, "limit of one address, or never for no limit (default 100)")
	f.StringArrayVar(&s.networks, "creations-by-network", nil, "`NET=N`: all addresses of a network together may create N records an hour; can be repeated")
	f.BoolVar(&c.LimitLoopback, "limit-loopback", false, "apply these limits to this machine too")
	f.StringArrayVar(&s.withhold, "withhold", nil, "`DID=REFERENCE`: take a suspended or revoked organisation out of searches, on this order; can be repeated")
	s.addCluster(f)
	s.backups.Add(f)
	f.StringVar(&s.readyFile, "ready-file", "", "file that is there, with the node's addresses as JSON, while the node answers")

	process.Mark(f, process.IsPath, "data", "policy", "checkpoint-key", "witnesses", "zone-root", "tls-cert", "tls-key", "node-cert", "node-key",
		"node-ca", "ca", "ready-file")
	process.Mark(f, process.IsSocket, "admin")
	process.Alias(f, "listen", "http")

	program.AllowNever(f, "-1s", "remove-dead-after")
	program.AllowNever(f, "-1", "requests-per-second", "creations-per-hour")
	program.AllowNever(f, "0s", "shutdown-delay")
	program.ZeroMeansDefault(f, "remove-dead-after", "election-timeout", "zone-refresh", "recovery-window", "min-free", "log-bytes",
		"erase-within", "scrub-every", "shutdown-grace", "cache-bytes", "requests-per-second", "creations-per-hour")
}

func NewCommand(a *program.Session) *cobra.Command {
	var s serveFlags
	c := &cobra.Command{
		Use:   "serve --data DIR",
		Short: "run a registry node",
		Long: `Runs a node until it is interrupted. All it must not lose is under --data.

A first start needs the signed policy of the registry (dcann policy new), or --dev, which
makes a registry to try things on: the accreditation key is then DATA/accreditation.pem.

Every flag can also be set in the environment, as DCANN_ and its name in upper case with
_ for -, or in the YAML file of --config under its name. A flag wins over the environment,
the environment over the file. Relative paths in the file are from the file's directory.

SIGTERM and SIGINT stop the node in good order; the same signal again ends it at once. SIGHUP
reloads: the node looks at once whether the files of its certificates, keys and authorities
have changed (by itself it looks every 2 s). Other settings need a restart. SIGHUP never ends
the node. The log goes to stderr. A node never waits for the reader of its log: lines that
nobody reads in time are dropped, and the log says how many.

Several nodes are one registry: dcann cluster init writes what each needs into a file for
--config. Without --node-listen a node is alone.`,
		Example: `  dcann serve --dev --country xz --data ./d
  dcann serve --data /var/lib/dcann --policy fr.jwt --http :443 --tls-cert c.pem --tls-key k.pem
  DCANN_DATA=/var/lib/dcann dcann serve --config /etc/dcann.yaml
  dcann serve --config cluster/n1/node.yaml`,
		Args: cli.Exactly(),
	}
	s.add(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		lines := process.QueueLog(a)
		nodesInFile := !isGiven(a, c.Flags().Lookup("node"))
		if err := process.Configure(a, c.LocalNonPersistentFlags()); err != nil {
			return err
		}
		config, err := s.nodeConfig()
		if err != nil {
			return err
		}
		if err := readCheckpointKey(a, &config); err != nil {
			return err
		}
		if nodesInFile && len(config.Nodes) > 0 {
			config.ListedNodes = nodesReader(c.Flags().Lookup("config").Value.String())
		}
		if s.backups.Dir != "" {
			config.CheckFounding = func(ctx context.Context) error { return checkFounding(ctx, a, s.backups) }
		}
		config.MarkDir, _, _ = strings.Cut(a.Env["STATE_DIRECTORY"], ":")
		log, err := s.Logger(lines)
		if err != nil {
			return err
		}
		process.SetDefaultLog(log) // some libraries use it, and would block on stderr

		config.MemoryLimit = process.LimitMemory(a, log)
		defer runtime.KeepAlive(process.Ballast(a, 64<<20, config.MemoryLimit))
		return run(c.Context(), a, config, s.readyFile, log)
	}
	return c
}

// checkFounding is node.Parts.CheckFounding. A new registry may start before its operator has made the directory for backups.
func checkFounding(ctx context.Context, a *program.Session, settings process.BackupSettings) error {
	err := backups.CheckNoRegistry(ctx, a, settings)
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

// nodeConfig returns the validated Config that the flags describe. Its errors are usage errors.
func (s *serveFlags) nodeConfig() (node.Config, error) {
	s.config.Country = registry.Country(s.country)
	s.config.Parts = parts()
	if Clock != nil {
		s.config.Clock = Clock
	}
	var err error
	if s.config.TrustedProxies, err = s.TrustedProxies(); err != nil {
		return node.Config{}, err
	}
	if s.config.Nodes, err = ParsePeers(s.nodes); err != nil {
		return node.Config{}, err
	}
	if s.config.CreationsByNetwork, err = parseNetworkLimits(s.networks); err != nil {
		return node.Config{}, err
	}
	if s.config.Withhold, err = parseWithhold(s.withhold); err != nil {
		return node.Config{}, err
	}

	if err := s.config.Validate(); err != nil {
		return node.Config{}, program.Usage(err)
	}
	return s.config, nil
}

// run runs a node until ctx is done. When the node can answer, run writes the ready file and tells the
// service manager.
func run(ctx context.Context, a *program.Session, config node.Config, readyFile string, log *slog.Logger) (err error) {
	if err := process.ClearReadyFile(readyFile); err != nil {
		return err
	}
	manager, err := process.NewNotifier(a)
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
			process.OverlapDiskWaits(a) // not earlier: more threads slow down the loading of the state
			if err := process.Announce(program.Readiness{HTTP: n.URL(), Admin: n.Admin(), Country: n.Country()}, readyFile); err != nil {
				announced = fmt.Errorf("--ready-file: %w", err)
				stop() // nobody would learn that the node is ready
				break
			}
			started()
			manager.Send("READY=1\nSTATUS=answering at " + n.URL())
			<-ctx.Done()
		case <-ctx.Done():
		}
		manager.Send("STOPPING=1\nSTATUS=stopping")
	})

	err = n.Run(ctx)
	stop()
	work.Wait()
	return errors.Join(program.ConfigError(err), program.ConfigError(announced), process.Unannounce(readyFile))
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
