// Package nodeconfig reads the settings of a node from flags, the environment and its file.
package nodeconfig

import (
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/server/process"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/registry"
)

// Clock stands in for the machine's clocks if it is not nil. Tests in virtual time set it, since the time since boot is real.
var Clock clock.Clocks

// Settings are the flags of dcann serve: the settings of node.Config, and how the process logs and reports
// that it is ready.
type Settings struct {
	process.Flags
	Config    node.Config
	country   string
	nodes     []string
	networks  []string
	withhold  []string
	ReadyFile string
	Backups   process.BackupSettings
}

// Add adds all settings to f.
func (s *Settings) Add(f *pflag.FlagSet) {
	c := &s.Config
	s.Flags.Add(f)
	process.AddPassphrase(f)
	f.StringVar(&c.Data, "data", "", "the registry's data directory; two servers cannot share one")
	f.StringVar(&c.Name, "name", node.DefaultName, "permanent name of this node")
	f.StringVar(&c.HTTP, "http", node.DefaultHTTP, "public listen address, host:port; port 0 picks a free port")
	f.StringVar(&c.TLSCert, "tls-cert", "", "PEM certificate for HTTPS; reloaded when it changes")
	f.StringVar(&c.TLSKey, "tls-key", "", "PEM private key for --tls-cert")
	f.StringVar(&c.Admin, "admin", "", "admin address: unix:PATH, loopback host:port, or off (default unix:DATA/admin.sock)")

	f.StringVar(&s.country, "country", "", "the registry's country; must match the policy")
	f.StringVar(&c.Contact, "contact", "", "public e-mail address or URL for accreditation applications")
	f.StringVar(&c.Policy, "policy", "", "signed first policy, for the first start (dcann policy new)")
	f.StringVar(&c.CheckpointKey, "checkpoint-key", "", "Ed25519 key file that signs the log; must be the same on all voters (dcann key new)")
	f.StringVar(&c.LogHost, "log-host", "", "with --checkpoint-key: the operator's host name, which starts the log's origin")
	f.StringVar(&c.Witnesses, "witnesses", "", "trust file with the witnesses and auditors that cosign the log (dcann witness --help)")

	f.StringSliceVar(&c.Zone, "zone", nil, "URLs or absolute directories of the root zone, which the node follows and serves")
	f.StringVar(&c.ZoneRoot, "zone-root", "", "with --zone: trusted root file of the zone, such as 1.root.json")
	f.DurationVar(&c.ZoneRefresh, "zone-refresh", 0, "root zone refresh interval (default 5s)")
	f.StringVar(&c.CA, "ca", "", "PEM file of CA certificates for zone hosts and witnesses, in addition to the system CAs (DCANN_CA)")
	f.BoolVar(&c.ProxyAll, "proxy-all", false, program.ProxyAllUsage)
	f.BoolVar(&c.ProxyByName, "proxy-by-name", false, program.ProxyByNameUsage)

	f.BoolVar(&c.Dev, "dev", false, "run a test registry, which generates its own accreditation key and policy under --data")
	f.DurationVar(&c.RecoveryWindow, "recovery-window", 0, "with --dev: how long a stronger key can undo an operation (default 72h)")

	c.MinFree = node.DefaultMinFree
	f.Var(process.Size[uint64]{Bytes: &c.MinFree}, "min-free", "reject writes when free disk space falls below this, in bytes or as 512MiB")
	f.Var(process.Size[int64]{Bytes: &c.LogBytes}, "log-bytes", "Raft log retained for lagging nodes, in bytes or as 256MiB (default 256MiB)")
	f.DurationVar(&c.EraseWithin, "erase-within", 0, "deadline for removing erased data from disk (default 7d, or 3 times --scrub-every if more)")
	f.DurationVar(&c.ScrubEvery, "scrub-every", 0, "minimum time between rewrites of tables with erased data; if set alone, also the maximum (default 1h)")
	f.DurationVar(&c.ShutdownDelay, "shutdown-delay", 0, "how long to keep serving at shutdown while /readyz fails, for load balancers")
	f.DurationVar(&c.ShutdownGrace, "shutdown-grace", node.DefaultShutdownGrace, "how long to wait for in-flight requests at shutdown")
	f.Var(process.Size[int64]{Bytes: &c.CacheBytes}, "cache-bytes", "size of the state's block cache (default 128MiB, or less under a memory limit)")
	f.IntVar(&c.RequestsPerSecond, "requests-per-second", 0, "rate limit per client address, or never to disable (default 1000)")
	f.IntVar(&c.CreationsPerHour, "creations-per-hour", 0, "new records per client address per hour, or never to disable (default 100)")
	f.StringArrayVar(&s.networks, "creations-by-network", nil, "`NET=N`: limit a whole network to N new records per hour; can be repeated")
	f.BoolVar(&c.LimitLoopback, "limit-loopback", false, "apply the rate limits to loopback clients too")
	f.StringArrayVar(&s.withhold, "withhold", nil, "`DID=REFERENCE`: hide a suspended or revoked organisation from searches, citing this order; can be repeated")
	s.addCluster(f)
	s.Backups.Add(f)
	f.StringVar(&s.ReadyFile, "ready-file", "", "file with the node's addresses as JSON; exists while the node is serving")
	program.ReadyFile.Declare(f, "ready-file")

	process.Annotate(f, process.IsPath, "data", "policy", "checkpoint-key", "witnesses", "zone-root", "tls-cert", "tls-key",
		"node-cert", "node-key", "node-ca", "ca", "ready-file")
	process.Annotate(f, process.IsSocket, "admin")
	process.Alias(f, "listen", "http")

	program.AllowNever(f, "-1s", "remove-dead-after")
	program.AllowNever(f, "-1", "requests-per-second", "creations-per-hour")
	program.AllowNever(f, "0s", "shutdown-delay")
	program.ZeroMeansDefault(f, "election-timeout", "zone-refresh", "recovery-window", "min-free", "log-bytes",
		"erase-within", "scrub-every", "shutdown-grace", "cache-bytes", "requests-per-second", "creations-per-hour")
}

// NodeConfig returns the validated Config that the flags describe. Its errors are usage errors.
func (s *Settings) NodeConfig() (node.Config, error) {
	s.Config.Country = registry.Country(s.country)
	s.Config.Parts = parts()
	if Clock != nil {
		s.Config.Clock = Clock
	}
	var err error
	if s.Config.TrustedProxies, err = s.TrustedProxies(); err != nil {
		return node.Config{}, err
	}
	if s.Config.Nodes, err = ParsePeers(s.nodes); err != nil {
		return node.Config{}, err
	}
	if s.Config.CreationsByNetwork, err = parseNetworkLimits(s.networks); err != nil {
		return node.Config{}, err
	}
	if s.Config.Withhold, err = parseWithhold(s.withhold); err != nil {
		return node.Config{}, err
	}

	if err := s.Config.Validate(); err != nil {
		return node.Config{}, program.Usage(err)
	}
	return s.Config, nil
}
