package gatecmd

import (
	"cmp"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/gate"
)

// The defaults of a gate's process.
const (
	defaultHTTP    = "127.0.0.1:7430"
	defaultGrace   = 10 * time.Second
	defaultMinFree = 256 << 20
)

// settings are the flags of dcann gate. The commands below it read the same environment and file.
type settings struct {
	process.Flags
	flags *pflag.FlagSet

	service    service.Config
	stores     storeSettings
	registries process.RegistrySettings
	limits     gate.Limits

	provider, signKey         string
	admin, monitor, readyFile string
	revocations               string
	invitations               bool
	minFree                   uint64
	outage                    time.Duration
}

// newSettings gives c the flags with these names, or all of them if there are no names.
func newSettings(c *cobra.Command, names ...string) *settings {
	s := &settings{flags: pflag.NewFlagSet("", pflag.ContinueOnError)}
	s.add(s.flags)
	if len(names) == 0 {
		c.Flags().AddFlagSet(s.flags)
	}
	for _, name := range names {
		c.Flags().AddFlag(s.flags.Lookup(name))
	}
	return s
}

func (s *settings) add(f *pflag.FlagSet) {
	s.Flags.Add(f)
	process.AddPassphrase(f)
	s.stores.add(f)
	s.registries.Add(f)
	f.DurationVar(&s.outage, "outage", gate.DefaultOutage,
		"how long reads under a grant go on while a country is unreachable: 5m to 12h")
	s.addLimits(f)
	c := &s.service
	f.StringVar(&s.provider, "provider", "", "identifier of the organisation that runs the vault")
	f.StringVar(&s.signKey, "sign-key", "", "[ID=]FILE: a sign key in the provider's record, for receipts and acceptances")
	f.StringVar(&c.Data, "data", "", "the gate's directory; one process at a time")
	f.StringVar(&c.HTTP, "http", defaultHTTP, "public address, host:port; port 0 picks a free one")
	f.StringVar(&c.TLSCert, "tls-cert", "", "PEM certificate: serve HTTPS; reloaded when it changes")
	f.StringVar(&c.TLSKey, "tls-key", "", "PEM key of --tls-cert")
	f.DurationVar(&c.Grace, "shutdown-grace", defaultGrace, "how long requests may take to end at a stop")
	f.StringVar(&s.admin, "admin", "", process.AdminUsage)
	f.StringVar(&s.monitor, "monitor", "", "host:port for /metrics, /livez and /readyz; keep it private (default: none)")
	f.StringVar(&s.readyFile, "ready-file", "", "file that is there, with the gate's addresses as JSON, once the gate is ready")
	f.StringVar(&s.revocations, "revocations", "",
		"file that gets each revocation, for a restore; put it on another disk (default DATA/"+revocationsFile+")")
	f.BoolVar(&s.invitations, "invitations", false, "take new customers only with a code from dcann gate invite")
	process.Mark(f, process.IsPath, "data", "tls-cert", "tls-key", "ready-file", "revocations")
	process.Mark(f, process.IsSocket, "admin")
	process.Mark(f, process.IsKey, "sign-key")
}

func (s *settings) addLimits(f *pflag.FlagSet) {
	s.limits, s.minFree = gate.DefaultLimits(), defaultMinFree
	l := &s.limits
	f.Int64Var(&l.Places, "max-places", l.Places, "places of a passport")
	f.Int64Var(&l.Files, "max-files", l.Files, "files of a passport")
	f.Var(process.Size[int64]{Bytes: &l.Bytes}, "max-bytes", "all files of a passport together, in bytes or as 512MiB")
	f.Var(process.Size[int64]{Bytes: &l.FileBytes}, "max-file-bytes", "one file")
	f.Int64Var(&l.Grants, "max-grants", l.Grants, "live grants of a passport")
	f.Int64Var(&l.Deposits, "max-deposits", l.Deposits, "new grants of a passport in a day")
	f.Int64Var(&l.AppendFiles, "max-append-files", l.AppendFiles, "files that a company may add under one grant")
	f.Var(process.Size[int64]{Bytes: &l.AppendBytes}, "max-append-bytes", "bytes that a company may add under one grant")
	f.Float64Var(&l.RequestsPerSecond, "requests-per-second", l.RequestsPerSecond, "limit of one address; negative: none")
	f.Float64Var(&l.LookupsPerSecond, "lookups-per-second", l.LookupsPerSecond,
		"limit of one address for requests that make the gate ask a registry; negative: none")
	f.BoolVar(&s.service.LimitLoopback, "limit-loopback", false, "apply the limits of an address to this machine too")
	f.Var(process.Size[uint64]{Bytes: &s.minFree}, "min-free", "free disk under --data below which uploads are refused")
}

// read completes the settings from the environment and the file.
func (s *settings) read(a *cli.Session) error { return process.Configure(a, s.flags) }

// check checks the settings of a gate that is to run. It opens no file. The error is a usage error.
func (s *settings) check() (err error) {
	for _, name := range []string{"provider", "sign-key", "data", "http"} {
		if f := s.flags.Lookup(name); f.Value.String() == "" {
			return cli.Usagef("expected --%s (%s): see dcann gate --help", name, f.Usage)
		}
	}
	if _, err := input.ID(s.provider); err != nil {
		return cli.Usagef("--provider: %v", err)
	}
	if _, _, err := net.SplitHostPort(s.monitor); s.monitor != "" && err != nil {
		return cli.Usagef("monitor is %q: expected host:port", s.monitor)
	}
	if s.service.TrustedProxies, err = s.TrustedProxies(); err != nil {
		return err
	}
	return cmp.Or(cli.ConfigError(s.service.Validate()), process.Between("shutdown-grace", s.service.Grace, 0, time.Hour),
		process.CheckAdmin(s.admin, s.service.Data), s.checkLimits(), s.stores.check(), s.registries.Check(),
		process.Between("outage", s.outage, proof.MaxAge, 12*time.Hour))
}

// checkLimits refuses 0, which means the default to package gate, and "none" or "no limit" to people.
func (s *settings) checkLimits() (err error) {
	s.flags.VisitAll(func(f *pflag.Flag) {
		switch value := f.Value.String(); {
		case strings.HasPrefix(f.Name, "max-") && (value == "0" || value[0] == '-'):
			err = cli.Usagef("%s is %s: expected at least 1", f.Name, value)
		case strings.HasSuffix(f.Name, "-per-second") && (value == "0" || value == "NaN" || value == "+Inf"):
			err = cli.Usagef("%s is %s: expected a number above 0, or -1 for no limit", f.Name, value)
		}
	})
	return err
}

// socket returns the path of the operator's socket, or "" if it is off.
func (s *settings) socket() string { return process.AdminSocket(s.admin, s.service.Data) }

func (s *settings) revocationsPath() string {
	return cmp.Or(s.revocations, filepath.Join(s.service.Data, revocationsFile))
}

// gateConfig returns the part of the handler's configuration that needs no store and no registry.
func (s *settings) gateConfig(a *cli.Session) (gate.Config, error) {
	id, key, err := process.ReadSignKey(a, s.signKey)
	if err != nil {
		return gate.Config{}, err
	}
	return gate.Config{
		Provider: registry.ID(s.provider), Key: key, KeyID: id, Outage: s.outage,
		Revocations: s.revocationsPath(), Invitations: s.invitations, Limits: s.limits,
		TrustedProxies: s.service.TrustedProxies, LimitLoopback: s.service.LimitLoopback,
	}, nil
}
