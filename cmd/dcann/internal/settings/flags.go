package settings

import (
	"io"
	"log/slog"
	"net/netip"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

// Flags are the flags that every server has.
type Flags struct {
	file                string // --config
	proxies             []string
	logFormat, logLevel string
}

func (s *Flags) AddTo(f *pflag.FlagSet) {
	f.StringVar(&s.file, "config", "", "YAML file keyed by flag name; paths are relative to it; flags and environment override it")
	f.StringSliceVar(&s.proxies, "trusted-proxies", nil, "addresses or networks of proxies trusted to set X-Forwarded-For, such as 10.0.0.0/8")
	f.StringVar(&s.logFormat, "log-format", "text", "text or json")
	f.StringVar(&s.logLevel, "log-level", "info", "debug, info, warn or error")
}

// SetDefaultLogger sets the default logger, which libraries use. Only a TestMain replaces this function, so that several servers can
// share a process.
var SetDefaultLogger = slog.SetDefault

// logHandler returns a constructor for the slog handler that --log-level and --log-format select.
func (s *Flags) logHandler() (func(io.Writer) slog.Handler, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(s.logLevel)); err != nil {
		return nil, errtag.Usagef("--log-level %q: expected debug, info, warn or error", s.logLevel)
	}
	options := &slog.HandlerOptions{Level: level}
	switch s.logFormat {
	case "text":
		return func(w io.Writer) slog.Handler { return slog.NewTextHandler(w, options) }, nil
	case "json":
		return func(w io.Writer) slog.Handler { return slog.NewJSONHandler(w, options) }, nil
	}
	return nil, errtag.Usagef("--log-format %q: expected text or json", s.logFormat)
}

// TrustedProxies returns the networks of --trusted-proxies. The error is a usage error.
func (s *Flags) TrustedProxies() (networks []netip.Prefix, _ error) {
	for _, text := range s.proxies {
		text = strings.TrimSpace(text)
		network, err := ParseIPOrCIDR(text)
		if err != nil {
			return nil, errtag.Usagef("--trusted-proxies %q: expected a network such as 10.0.0.0/8, or an IP address", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// ParseIPOrCIDR reads a network in CIDR notation, or a single IP address.
func ParseIPOrCIDR(text string) (netip.Prefix, error) {
	text = strings.TrimSpace(text)
	if address, err := netip.ParseAddr(text); err == nil {
		address = address.Unmap()
		return address.Prefix(address.BitLen())
	}
	return netip.ParsePrefix(text)
}

// AddPassphraseFlag adds --passphrase-file as a setting, for a server that has a key. It overrides the shared flag of that name.
func AddPassphraseFlag(f *pflag.FlagSet) {
	f.String("passphrase-file", "", program.PassphraseFlagHelp)
	AnnotateFlags(f, IsPath, "passphrase-file")
}

const aliasAnnotation = "dcann_alias_of"

// AddFlagAlias gives a setting a second name, for the command line and for files. The alias has no environment variable.
func AddFlagAlias(flags *pflag.FlagSet, alias, flagName string) {
	f := flags.VarPF(aliasValue{flags.Lookup(flagName)}, alias, "", "alias of --"+flagName)
	program.SetEnvNames(f)
	f.Annotations[aliasAnnotation] = []string{flagName}
}

// lookUp returns the flag that a name or an alias stands for, or nil.
func lookUp(flags *pflag.FlagSet, name string) *pflag.Flag {
	f := flags.Lookup(name)
	if f != nil && f.Annotations[aliasAnnotation] != nil {
		return flags.Lookup(f.Annotations[aliasAnnotation][0])
	}
	return f
}

type aliasValue struct{ of *pflag.Flag }

func (v aliasValue) Set(text string) error {
	v.of.Changed = true
	return program.SetFlag(v.of, text)
}

func (aliasValue) String() string { return "" }
func (aliasValue) Type() string   { return "string" }
