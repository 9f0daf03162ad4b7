package program

import (
	"cmp"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/resolver"
)

// ZoneFlags are the flags of a command that follows the root zone.
type ZoneFlags struct {
	flags   *pflag.FlagSet
	sources []string
	root    string
}

// AddTo adds --zone and --zone-root. Several commands may share one ZoneFlags.
func (z *ZoneFlags) AddTo(f *pflag.FlagSet) { f.AddFlagSet(z.set()) }

// The method set returns a flag set with --zone and --zone-root, and creates it on first use. The separate set lets a command
// read the two flags' environment variables without registering the flags.
func (z *ZoneFlags) set() *pflag.FlagSet {
	if z.flags == nil {
		z.flags = pflag.NewFlagSet("", pflag.ContinueOnError)
		z.flags.StringSliceVar(&z.sources, "zone", nil,
			"root zone `URL` or directory; separate several with commas (DCANN_ZONE)")
		z.flags.StringVar(&z.root, "zone-root", "",
			"trusted root `file` of the zone, such as 1.root.json (DCANN_ZONE_ROOT)")
	}
	return z.flags
}

// ErrNoZone means that neither --zone nor --zone-root is set.
var ErrNoZone = errtag.Usagef("a root zone is needed: give its location with --zone, and its trusted root file with --zone-root")

// Config returns the zone configuration from the flags and the environment, with Dir unset. Its errors are usage errors.
func (z *ZoneFlags) Config(s *Session) (c federation.Config, err error) {
	switch err := cmp.Or(s.SetFlagFromEnv(z.set().Lookup("zone")), s.SetFlagFromEnv(z.set().Lookup("zone-root"))); {
	case err != nil:
		return c, err
	case len(z.sources) == 0 && z.root == "":
		return c, ErrNoZone
	case len(z.sources) == 0 || z.root == "":
		return c, errtag.Usagef("--zone is %q and --zone-root is %q: both must be set", shown(z.sources), z.root)
	}

	c.Sources = z.sources
	c.Now = s.Now
	c.Timeout = min(s.Timeout, federation.DefaultTimeout)
	c.ProxyAll = s.ProxyAll
	c.ProxyByName = s.ProxyByName
	if c.Root, err = ReadJSONFile(z.root, federation.MaxRole); err != nil {
		return c, err
	}
	c.CurrentTLS, err = s.Network().ReloadingTLSConfig()
	return c, err
}

func shown(sources []string) (all []string) {
	for _, source := range sources {
		all = append(all, outbound.RedactURL(source))
	}
	return all
}

// ResolverDir returns the directory in which commands store a resolver's verified state, or "" if there is no wallet directory.
func (s *Session) ResolverDir() resolver.Dir {
	if s.Wallet == "" {
		return ""
	}
	return resolver.Dir(filepath.Join(string(s.Wallet), "resolver"))
}
