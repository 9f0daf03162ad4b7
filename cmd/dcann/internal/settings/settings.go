package settings

import (
	"cmp"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/settingtag"
)

// Settings holds a server's settings: the common ones and those of its role.
type Settings struct {
	Session *program.Session
	Flags   *pflag.FlagSet
	Args    []string     // positional command-line arguments
	Role    RoleSettings // an HTTPServerRole or a StandaloneServer

	// Service holds the data directory and the public address. Role.Check may clear Service.HTTP, so that the server does not
	// listen.
	Service httpservice.Config

	Common  Flags
	Backups BackupSettings // zero unless Kind.HasBackups
	Org     OrgSettings    // zero unless Kind.OrgSetting is set

	ReadyFile string        `setting:"path" help:"file that receives the server's addresses as JSON after startup"`
	Delay     time.Duration `flag:"shutdown-delay" min:"0s" max:"1h" never:"0s" help:"how long to keep serving at shutdown while /readyz fails, for load balancers"`

	// The Role's methods may set the following fields.
	Marker server.FirstStartMarker // see SetPreviousRunMarker
	// Unit holds anything else that the systemd unit needs, such as writable directories. Role.Check sets it.
	Unit     SystemdUnit
	Warnings []string // valid but unsafe settings, which "dcann config check" reports
	// Forecast returns the errors or Warnings that the server is expected to hit at its next start. Only "dcann config check"
	// calls it.
	Forecast func(*Settings) []error

	kind Kind
}

// NewSettings returns the settings for this kind of server, with their flags defined and set to the defaults.
func (k Kind) NewSettings(session *program.Session) *Settings {
	s := &Settings{Session: session, Flags: pflag.NewFlagSet("", pflag.ContinueOnError), kind: k}
	if k.NewStandalone != nil {
		s.Role = k.NewStandalone()
		s.Role.Add(s)
		return s
	}

	s.Role = k.New()
	f := s.Flags
	c := &s.Service
	address, alias := k.addressNames()

	s.Common.AddTo(f)
	f.StringVar(&c.Data, "data", "", "the "+k.Name+"'s data directory; two servers cannot share one")
	f.StringVar(&c.HTTP, address, k.DefaultAddress, "listen address, host:port; port 0 picks a free port")
	c.Grace = k.Grace
	BindStructFlags(f, c, "tls-cert", "tls-key", "shutdown-grace")
	BindStructFlags(f, s)
	program.ReadyFile.MarkFlagAsOutput(f, "ready-file")
	AnnotateFlags(f, IsPath, "data")

	c.Public = !k.FewConnections
	if k.OrgSetting != "" {
		s.Org.add(s)
	}
	if k.HasBackups {
		s.Backups.AddFlags(f)
	}
	s.Role.Add(s)

	f.VisitAll(func(flag *pflag.Flag) {
		names := []string{s.variable(flag.Name)}
		if flag.Name == address {
			names = append(names, s.variable(alias))
		}
		if k.HasShortEnvName == nil || k.HasShortEnvName(flag.Name) {
			names = append(names, program.EnvName(flag.Name))
		}
		program.SetEnvNames(flag, names...)
	})
	AddFlagAlias(f, alias, address)
	return s
}

func (k Kind) addressNames() (name, alias string) {
	if k.UsesListenFlag {
		return "listen", "http"
	}
	return "http", "listen"
}

// The method variable returns the name of the server-specific environment variable for a setting, DCANN_<NAME>_<SETTING>.
func (s *Settings) variable(name string) string {
	return program.EnvName(s.kind.Name + "-" + name)
}

// IsClientSetting reports whether client commands also read a setting. A Kind can use it as HasShortEnvName, so that only those
// settings get a short environment variable.
func IsClientSetting(name string) bool {
	return name == "zone" || name == "zone-root" || slices.Contains(program.GlobalFlagNames(), name)
}

// AddFlagsToSubcommand adds the named server flags to c, which is a subcommand of the server's command. Call
// ApplyEnvAndConfigFile on the returned Settings. After that call, the Settings hold the values that the server would read from
// the same environment and file.
func (k Kind) AddFlagsToSubcommand(session *program.Session, c program.Command, flagNames ...string) *Settings {
	s := k.NewSettings(session)
	for _, name := range flagNames {
		c.Flags().AddFlag(s.Flags.Lookup(name))
	}
	return s
}

// ApplyEnvAndConfigFile reads the remaining settings from the environment and the file. The error is a usage error.
func (s *Settings) ApplyEnvAndConfigFile() error { return SetFlagsFromEnvAndFile(s.Session, s.Flags) }

// AddNetworkFlags adds the shared flags --ca, --proxy-all and --proxy-by-name to the server's settings. An organisation's server
// already has them.
func (s *Settings) AddNetworkFlags() {
	s.Flags.StringVar(&s.Session.CA, "ca", "", caUsage+" (DCANN_CA)")
	s.Flags.BoolVar(&s.Session.ProxyAll, "proxy-all", false, program.ProxyAllUsage+" (DCANN_PROXY_ALL)")
	s.Flags.BoolVar(&s.Session.ProxyByName, "proxy-by-name", false, program.ProxyByNameUsage+" (DCANN_PROXY_BY_NAME)")
	AnnotateFlags(s.Flags, IsPath, "ca")
}

// RequireNonEmpty returns a usage error if one of these settings is empty.
func (s *Settings) RequireNonEmpty(settingNames ...string) error {
	for _, name := range settingNames {
		if f := s.Flags.Lookup(name); f.Value.String() == "" {
			return errtag.Usagef("missing --%s (%s): see dcann %s --help", name, f.Usage, cmp.Or(s.kind.CommandName, s.kind.Name))
		}
	}
	return nil
}

// The method read calls ApplyEnvAndConfigFile, and validates the settings. It does not open the files that the settings name. The
// error is a usage error.
func (s *Settings) read() (err error) {
	k := s.kind
	if format := s.Flags.Lookup("log-format"); k.LogFormatFromOutput && !format.Changed && s.Session.Output == "json" {
		_ = format.Value.Set("json") // only a default: the environment and the file override it
	}
	if err := s.ApplyEnvAndConfigFile(); err != nil {
		return err
	}
	if k.NewStandalone != nil {
		return s.Role.Check(s)
	}

	if k.OrgSetting != "" {
		if err := s.Org.check(s); err != nil {
			return err
		}
	}
	required := []string{"data"}
	if address, _ := k.addressNames(); k.DefaultAddress != "" {
		required = append(required, address)
	}
	if s.Service.TrustedProxies, err = s.Common.TrustedProxies(); err != nil {
		return err
	}
	if err := cmp.Or(s.RequireNonEmpty(required...), program.ClassifyConfigError(s.Service.Validate())); err != nil {
		return err
	}

	if err := cmp.Or(settingtag.Validate(s), settingtag.Validate(s.Service), s.Role.Check(s)); err != nil {
		return errtag.Usage(err)
	}
	return program.ClassifyConfigError(httpservice.CheckListenAddresses(s.addresses()...))
}

// ListenAddressAnnotation marks a server-specific setting whose value is an additional listen address.
const ListenAddressAnnotation = "dcann_address"

// The method addresses returns the settings that say where the server listens.
func (s *Settings) addresses() []httpservice.ListenAddress {
	public, _ := s.kind.addressNames()
	all := []httpservice.ListenAddress{{Setting: public, Value: s.Service.HTTP}, {Setting: "monitor", Value: s.Org.Monitor}}
	s.Flags.VisitAll(func(f *pflag.Flag) {
		if _, listens := f.Annotations[ListenAddressAnnotation]; listens {
			all = append(all, httpservice.ListenAddress{Setting: f.Name, Value: f.Value.String()})
		}
	})
	return all
}
