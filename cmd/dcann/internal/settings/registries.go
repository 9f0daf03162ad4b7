package settings

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/trustfile"
)

// defaultNode is queried if neither --registry nor the trust file gives an address. The client commands have the same default.
const defaultNode = "http://127.0.0.1:7400"

const caUsage = "PEM `file` of CA certificates for outgoing connections (default: the system CAs)"

// RegistrySettings say which registries an organisation's server trusts.
type RegistrySettings struct {
	trust, ca        string
	proxyAll, byName bool
	nodes            []string
	zone             program.ZoneFlags

	ZoneRefresh time.Duration `min:"1s" max:"1h" help:"root zone refresh interval: 1s to 1h"`
	Refresh     time.Duration `min:"1s" max:"5m" help:"how long a verified record is cached: 1s to 5m"`

	// These fields are set when the server reads its trust file or root zone.
	File      *trustfile.File
	Zone      federation.Config // see LoadTrust
	Transport http.RoundTripper
}

func (s *RegistrySettings) add(f *pflag.FlagSet) {
	f.StringVar(&s.trust, "trust", "",
		"trust file with the trusted logs; with --zone, its witnesses are required instead of the zone's")
	f.StringSliceVar(&s.nodes, "registry", nil, "with --trust alone: node URLs to query (default: from the trust file)")
	f.StringVar(&s.ca, "ca", "", caUsage)
	f.BoolVar(&s.proxyAll, "proxy-all", false, program.ProxyAllUsage)
	f.BoolVar(&s.byName, "proxy-by-name", false, program.ProxyByNameUsage)
	s.zone.AddTo(f)
	s.ZoneRefresh = federation.DefaultRefresh
	s.Refresh = resolver.DefaultRefresh
	BindStructFlags(f, s)
	AnnotateFlags(f, IsPath, "trust", "ca", "zone-root")
}

// load reads the trust file and the zone's root file. It makes no network requests.
func (s *RegistrySettings) load(a *program.Session) (err error) {
	a.CA = cmp.Or(s.ca, a.CA)
	a.ProxyAll = s.proxyAll || a.ProxyAll
	a.ProxyByName = s.byName || a.ProxyByName
	if s.File, s.Zone, err = LoadTrust(a, &s.zone, s.trust, s.nodesFor); err != nil {
		return err
	}
	s.Transport, err = a.Network().Transport()
	return err
}

// LoadTrust reads a server's trust file, its zone's root file, or both. If there is only a trust file, the returned Config has no
// Root, and nodeURLs selects the nodes to query.
func LoadTrust(session *program.Session, flags *program.ZoneFlags, trustFilePath string,
	nodeURLs trustfile.NodeURLsFunc) (*trustfile.File, federation.Config, error) {
	zone, err := LoadZoneConfig(session, flags)
	switch {
	case err == nil:
		nodeURLs = nil
	case !errors.Is(err, program.ErrNoZone):
		return nil, zone, err
	case trustFilePath == "":
		return nil, zone, errtag.Usagef("the server needs --trust, or --zone and --zone-root: they say which registries it trusts")
	}

	file, err := trustfile.Open(trustFilePath, nodeURLs)
	if errors.Is(err, resolver.Invalid) {
		return nil, zone, errtag.Usagef("--trust and --registry: %w", err)
	} else if err != nil {
		return nil, zone, errtag.Usagef("--trust: %w", err)
	}
	return file, zone, nil
}

// nodesFor implements trustfile.NodeURLsFunc.
func (s *RegistrySettings) nodesFor(signers *proof.Trust) []string {
	if len(s.nodes) == 0 && !slices.ContainsFunc(signers.Logs(), func(l proof.Log) bool { return len(l.URLs) > 0 }) {
		return []string{defaultNode}
	}
	return s.nodes
}

// LoadZoneConfig calls ZoneFlags.Config, and also checks that the zone's root file is usable.
func LoadZoneConfig(session *program.Session, flags *program.ZoneFlags) (federation.Config, error) {
	config, err := flags.Config(session)
	if err != nil {
		return config, err
	}
	zone, err := federation.NewFollower(config)
	if err != nil {
		return config, errtag.Usagef("--zone-root: %w", err)
	}
	zone.Close()
	return config, nil
}
