package serve

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/node/api"
	"github.com/dcann/dcann/node/resolving"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// resolverSettings are the flags of dcann resolver.
type resolverSettings struct {
	process.Flags
	service service.Config
	server  resolving.Config
	zone    cli.ZoneFlags
	trust   string
	nodes   []string

	beside func(context.Context, *slog.Logger) // runs while the server does; may be nil
}

func (s *resolverSettings) add(f *pflag.FlagSet, a *cli.Session) {
	c := &s.server
	s.Flags.Add(f)
	s.zone.Add(f)
	f.DurationVar(&c.ZoneRefresh, "zone-refresh", federation.DefaultRefresh, "how often the root zone is fetched: 1s to 1h")
	f.StringVar(&s.service.Data, "data", "", "directory for the cache, the root zone and evidence; one process at a time")
	f.StringVar(&s.service.HTTP, "listen", "127.0.0.1:7420", "address to answer at, host:port; port 0 picks a free one")
	f.StringVar(&s.service.TLSCert, "tls-cert", "", "PEM certificate: serve HTTPS; reloaded when it changes")
	f.StringVar(&s.service.TLSKey, "tls-key", "", "PEM key of --tls-cert")
	f.StringVar(&s.trust, "trust", "",
		"trust file: without a zone, the countries to answer for; with one, the witnesses to demand for those that it names")
	f.StringSliceVar(&s.nodes, "registry", nil,
		"with --trust alone: URLs of the nodes to ask (DCANN_REGISTRY; default: those in the trust file)")
	f.StringVar(&a.CA, "ca", "", "PEM file with the authorities that sign the certificates of all that it asks (default: the system's)")
	f.BoolVar(&a.ProxyAll, "proxy-all", false, cli.ProxyAllUsage)
	f.DurationVar(&c.Refresh, "refresh", resolver.DefaultRefresh, "how long an answer is used without asking again: 1s to 5m")
	f.DurationVar(&c.MaxStale, "max-stale", resolver.LongestStale,
		"greatest age of an answer while its country is unreachable: 5m to 24h")
	f.DurationVar(&c.Deadline, "deadline", api.DefaultDeadline, "how long a request waits for registries: 100ms to 20s")
	f.DurationVar(&c.NodeTimeout, "node-timeout", resolving.DefaultNodeTimeout, "how long one node may take: 100ms to 1m")
	f.IntVar(&c.HTTP.RequestsPerSecond, "requests-per-second", api.DefaultRequestsPerSecond,
		"for each address; negative: no limit")
	f.IntVar(&c.MissesPerSecond, "misses-per-second", api.DefaultMissesPerSecond,
		"identifiers that are not cached, for each address; 120 times as many at once; negative: no limit")
	f.Var(process.Size[uint64]{Bytes: &c.MinFree}, "min-free",
		"free disk space below which nothing new is proved, in bytes or as 256MiB (default 256MiB)")
	f.BoolVar(&c.HTTP.LimitLoopback, "limit-loopback", false, "apply the limits to clients on this machine, too")
	process.Mark(f, process.IsPath, "data", "zone-root", "tls-cert", "tls-key", "trust", "ca")
}

// read completes the settings from the environment and the file, and checks them.
func (s *resolverSettings) read(a *cli.Session, f *pflag.FlagSet) (err error) {
	if err := process.Configure(a, f); err != nil {
		return err
	}
	for name, limits := range map[string][2]time.Duration{
		"zone-refresh": {time.Second, time.Hour}, "refresh": {time.Second, proof.MaxAge}, "max-stale": {proof.MaxAge,
			resolver.LongestStale},
		"deadline": {100 * time.Millisecond, 20 * time.Second}, "node-timeout": {100 * time.Millisecond, time.Minute},
	} {
		if d, _ := f.GetDuration(name); d < limits[0] || d > limits[1] {
			return cli.Usagef("%s is %s: expected %s to %s", name, d, limits[0], limits[1])
		}
	}
	c := &s.server
	if _, _, err := net.SplitHostPort(s.service.HTTP); err != nil {
		return cli.Usagef("listen is %q: expected host:port", s.service.HTTP)
	}
	if c.Data, s.service.Public = s.service.Data, true; c.Data == "" {
		return cli.Usagef("expected --data: the directory in which the resolver keeps what it has proved")
	}
	if c.HTTP.TrustedProxies, err = s.TrustedProxies(); err != nil {
		return err
	}
	return s.readTrust(a)
}

// readTrust reads the settings of the root zone, the trust file, or both.
func (s *resolverSettings) readTrust(a *cli.Session) (err error) {
	c := &s.server
	var text []byte
	if s.trust != "" {
		if text, err = cli.ReadTrust(s.trust); err == nil {
			c.Trust, err = proof.ParseTrust(text)
		}
		if err != nil {
			return cli.ConfigError(err)
		}
	}
	if c.Zone, err = s.zone.Config(a); !errors.Is(err, cli.ErrNoZone) {
		return err
	}
	if s.trust == "" {
		return cli.Usagef("expected --zone and --zone-root, or --trust: they say which registries the resolver believes")
	}
	if c.Pinned, err = resolver.Pinned(text, s.nodes...); err != nil {
		return cli.Usagef("--trust and --registry: %w", err)
	}
	c.Zone.Now = a.Now
	c.Zone.TLS, err = a.Network().TLS()
	return err
}

// NewResolverCommand returns dcann resolver.
func NewResolverCommand(a *cli.Session) *cobra.Command {
	var s resolverSettings
	c := &cobra.Command{
		Use:   "resolver (--zone URL --zone-root FILE | --trust FILE) --data DIR",
		Short: "answer for the passports of all countries, and verify every answer",
		Long: `Runs a validating resolver, until it is interrupted. Your programs ask it as they would ask
a node: DID Resolution, /v1/records and /v1/resolve. It finds the country in the root zone,
verifies what that answers, follows passports that have moved, and proves providers abroad.
It believes only the root that you give it. Your programs believe it, so run it near them.
With --trust and no root zone, it answers for the countries of that file.

Answers are cached under --data. While a country cannot be reached, its last answers are given
with the header Dcann-Stale. A country that is suspended (403) or gives a wrong proof (502) is
refused. Evidence of a lie is kept in evidence/ under --data, for dcann evidence.

Settings come from flags, then from DCANN_* variables, then from the YAML file of --config.`,
		Example: `  dcann resolver --zone https://zone.example --zone-root 1.root.json --data ./resolver
  dcann resolver --trust trust.txt --registry https://registry.example --data ./resolver
  curl http://127.0.0.1:7420/v1/records/did:dcann:fr:b…`,
		Args: cli.Exactly(),
	}
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.add(own, a)
	c.Flags().AddFlagSet(own)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := s.read(a, own); err != nil {
			return err
		}
		return s.run(c.Context(), a, func(server *resolving.Server, _ string) (http.Handler, error) { return server, nil })
	}
	c.AddCommand(newResolverUnitCommand(a))
	return c
}

// run serves until ctx is done. open returns the handler for the listener at url, which is bound by then.
func (s *resolverSettings) run(ctx context.Context, a *cli.Session,
	open func(server *resolving.Server, url string) (http.Handler, error)) error {
	log, err := s.Logger(process.QueueLog(a))
	if err != nil {
		return err
	}
	s.service.TrustedProxies, s.service.Grace = s.server.HTTP.TrustedProxies, api.DefaultDeadline
	service, err := service.Open(s.service, log)
	if err != nil {
		return cli.ConfigError(err)
	}
	defer service.Close()
	server, err := resolving.Open(s.server, log)
	if err != nil {
		return cli.ConfigError(err)
	}
	process.Monitor(server.Metrics(), a, service, server.Ready)
	handler, err := open(server, service.URL())
	if err != nil {
		return errors.Join(err, server.Close())
	}
	ctx, end := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { server.Run(ctx) })
	if s.beside != nil {
		work.Go(func() { s.beside(ctx, log) })
	}
	log.Info("ready", "http", service.URL())
	err = service.Serve(ctx, handler)
	end()
	work.Wait()
	return errors.Join(err, server.Close())
}

func newResolverUnitCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:     "systemd-unit --config FILE",
		Short:   "print a systemd unit that runs the resolver",
		Long:    "Prints a unit that runs dcann resolver with this file, and lets it write only to its data directory.",
		Example: "  dcann resolver systemd-unit --config /etc/dcann/resolver.yaml > /etc/systemd/system/dcann-resolver.service",
		Args:    cli.Exactly(),
	}
	file := c.Flags().String("config", "", "file for dcann resolver --config")
	c.RunE = func(*cobra.Command, []string) error {
		var s resolverSettings
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		s.add(f, a)
		a.Env = nil // the unit has none
		path, err := filepath.Abs(*file)
		if err = cmp.Or(err, f.Set("config", path), s.read(a, f)); err != nil {
			return err
		}
		needs := process.Needs{Data: s.service.Data, Reads: append([]string{path}, process.Reads(f)...),
			Addresses: []string{s.service.HTTP}}
		return process.WriteServiceUnit(a.Stdout, "validating resolver", needs, "resolver", "--config", path)
	}
	cli.Required(c, "config")
	return c
}
