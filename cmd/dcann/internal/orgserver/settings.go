package orgserver

import (
	"cmp"
	"math"
	"net"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// settings are the flags of a server. The commands below it read the same environment and file.
type settings struct {
	process.Flags
	flags *pflag.FlagSet
	name  string
	role  Role

	service                   service.Config
	registries                process.RegistrySettings
	id, signKey               string
	admin, monitor, readyFile string
	rate                      float64
}

func (k Kind) newSettings() *settings {
	s := &settings{flags: pflag.NewFlagSet("", pflag.ContinueOnError), name: k.Name, role: k.New()}
	f, c := s.flags, &s.service
	s.Flags.Add(f)
	process.AddPassphrase(f)
	s.registries.Add(f)
	s.role.Add(f)
	f.StringVar(&s.id, k.Name, "", "identifier of the organisation")
	f.StringVar(&s.signKey, "sign-key", "", "[ID=]FILE: a sign key in its record")
	f.StringVar(&c.Data, "data", "", "the server's directory; one process at a time")
	f.StringVar(&c.HTTP, "http", k.HTTP, "public address, host:port; port 0 picks a free one")
	f.StringVar(&c.TLSCert, "tls-cert", "", "PEM certificate: serve HTTPS; reloaded when it changes")
	f.StringVar(&c.TLSKey, "tls-key", "", "PEM key of --tls-cert")
	f.DurationVar(&c.Grace, "shutdown-grace", 10*time.Second, "how long requests may take to end at a stop")
	f.StringVar(&s.admin, "admin", "", process.AdminUsage)
	f.StringVar(&s.monitor, "monitor", "", "host:port for /metrics, /livez and /readyz; keep it private (default: none)")
	f.StringVar(&s.readyFile, "ready-file", "", "file that is there, with the server's addresses as JSON, once it is ready")
	f.Float64Var(&s.rate, "requests-per-second", 20, "limit of one address; negative: none")
	f.BoolVar(&c.LimitLoopback, "limit-loopback", false, "apply the limits of an address to this machine too")
	process.Mark(f, process.IsPath, "data", "tls-cert", "tls-key", "ready-file")
	process.Mark(f, process.IsSocket, "admin")
	process.Mark(f, process.IsKey, "sign-key")
	return s
}

// read completes the settings from the environment and the file, and checks all but the role's. The error is a usage error.
func (s *settings) read(a *cli.Session) error {
	if err := process.Configure(a, s.flags); err != nil {
		return err
	}
	for _, name := range []string{s.name, "sign-key", "data", "http"} {
		if f := s.flags.Lookup(name); f.Value.String() == "" {
			return cli.Usagef("expected --%s (%s): see dcann %s --help", name, f.Usage, s.name)
		}
	}
	id, err := input.ID(s.id)
	if err != nil {
		return cli.Usagef("--%s: %v", s.name, err)
	}
	s.id = string(id)
	if _, _, err := net.SplitHostPort(s.monitor); s.monitor != "" && err != nil {
		return cli.Usagef("monitor is %q: expected host:port", s.monitor)
	}
	if s.rate == 0 || math.IsNaN(s.rate) || math.IsInf(s.rate, 1) {
		return cli.Usagef("requests-per-second is %v: expected a number above 0, or -1 for no limit", s.rate)
	}
	if s.service.TrustedProxies, err = s.TrustedProxies(); err != nil {
		return err
	}
	return cmp.Or(cli.ConfigError(s.service.Validate()), process.Between("shutdown-grace", s.service.Grace, 0, time.Hour),
		process.CheckAdmin(s.admin, s.service.Data), s.registries.Check())
}

// socket returns the path of the operator's socket, or "" if it is off.
func (s *settings) socket() string { return process.AdminSocket(s.admin, s.service.Data) }

// signer reads the key. Its id is empty unless the setting names one.
func (s *settings) signer(a *cli.Session) (grant.Signer, error) {
	id, key, err := process.ReadSignKey(a, s.signKey)
	if err != nil {
		return grant.Signer{}, err
	}
	return grant.Signer{ID: registry.ID(s.id), KeyID: id, Key: key}, nil
}
