// Package nodeconfig reads the settings of a node from flags, the environment and its file.
package nodeconfig

import (
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/process"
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
	f.StringVar(&c.Data, "data", "", "directory that holds the registry; one process at a time")
	f.StringVar(&c.Name, "name", node.DefaultName, "name of this node, for ever")
	f.StringVar(&c.HTTP, "http", node.DefaultHTTP, "public address, host:port; port 0 picks a free one")
	f.StringVar(&c.TLSCert, "tls-cert", "", "PEM certificate: serve HTTPS; reloaded when it changes")
	f.StringVar(&c.TLSKey, "tls-key", "", "PEM key of --tls-cert")
	f.StringVar(&c.Admin, "admin", "", "operator's address: unix:PATH, loopback host:port, or off (default unix:DATA/admin.sock)")

	f.StringVar(&s.country, "country", "", "country of the registry; must be that of the policy")
	f.StringVar(&c.Contact, "contact", "", "public e-mail address or URL at which organisations apply for accreditation")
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
	s.Backups.Add(f)
	f.StringVar(&s.ReadyFile, "ready-file", "", "file that is there, with the node's addresses as JSON, while the node answers")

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
