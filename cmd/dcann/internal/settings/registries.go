package settings

import (
	"cmp"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/trustfile"
)

// defaultNode is asked if neither --registry nor the trust file has an address. It is the default of the clients too.
const defaultNode = "http://127.0.0.1:7400"

const caUsage = "PEM `file` of CA certificates for outgoing connections (default: the system CAs)"

// RegistrySettings say which registries the server of an organisation believes.
type RegistrySettings struct {
	trust, ca        string
	proxyAll, byName bool
	nodes            []string
	zone             program.ZoneFlags

	ZoneRefresh time.Duration `min:"1s" max:"1h" help:"root zone refresh interval: 1s to 1h"`
	Refresh     time.Duration `min:"1s" max:"5m" help:"how long a verified record is cached: 1s to 5m"`
}

func (s *RegistrySettings) add(f *pflag.FlagSet) {
	f.StringVar(&s.trust, "trust", "",
		"trust file with the trusted logs; with --zone, its witnesses are required instead of the zone's")
	f.StringSliceVar(&s.nodes, "registry", nil, "with --trust alone: node URLs to query (default: from the trust file)")
	f.StringVar(&s.ca, "ca", "", caUsage)
	f.BoolVar(&s.proxyAll, "proxy-all", false, program.ProxyAllUsage)
	f.BoolVar(&s.byName, "proxy-by-name", false, program.ProxyByNameUsage)
	s.zone.Add(f)
	s.ZoneRefresh = federation.DefaultRefresh
	s.Refresh = resolver.DefaultRefresh
	Bind(f, s)
	Annotate(f, IsPath, "trust", "ca", "zone-root")
}

// Open reads the trust file, and the copy of the root zone below data. It asks nobody. With a trust file alone, zone is nil.
// Otherwise the caller closes it.
func (s *RegistrySettings) Open(a *program.Session, data string) (file *trustfile.File, zone *federation.Follower, err error) {
	a.CA = cmp.Or(s.ca, a.CA)
	a.ProxyAll = s.proxyAll || a.ProxyAll
	a.ProxyByName = s.byName || a.ProxyByName

	config, zoneErr := s.zone.Config(a)
	pinned := errors.Is(zoneErr, program.ErrNoZone)
	var nodes trustfile.Nodes
	if pinned {
		nodes = s.nodesFor
	}

	file, err = trustfile.Open(s.trust, nodes)
	switch {
	case err != nil:
		return nil, nil, program.Usagef("--trust: %w", err)
	case pinned && s.trust == "":
		return nil, nil, program.Usagef("the server needs --trust, or --zone and --zone-root: they say which registries the server trusts")
	case pinned:
		return file, nil, nil
	case zoneErr != nil:
		return nil, nil, zoneErr
	}

	config.Dir = federation.Dir(filepath.Join(data, "zone"))
	if zone, err = federation.NewFollower(config); err != nil {
		return nil, nil, program.Usagef("--zone-root: %v", err)
	}
	return file, zone, zone.Load()
}

// nodesFor implements trustfile.Nodes.
func (s *RegistrySettings) nodesFor(signers *proof.Trust) []string {
	if len(s.nodes) == 0 && !slices.ContainsFunc(signers.Logs(), func(l proof.Log) bool { return len(l.URLs) > 0 }) {
		return []string{defaultNode}
	}
	return s.nodes
}

// try reads whom the server believes, with an empty directory in place of its own. It is for dcann config check.
func (s *RegistrySettings) try(a *program.Session) error {
	// Opening creates the directory if it can, and works without it. A container's /tmp may be read-only.
	data := filepath.Join(os.TempDir(), "dcann-check-"+rand.Text())
	defer os.RemoveAll(data)

	_, zone, err := s.Open(a, data)
	if zone != nil {
		zone.Close()
	}
	if err == nil {
		_, err = a.Network().Transport()
	}
	return err
}

// LoadZone is ZoneFlags.Config, and also checks that the root can be used.
func LoadZone(a *program.Session, flags *program.ZoneFlags) (federation.Config, error) {
	config, err := flags.Config(a)
	if err != nil {
		return config, err
	}
	zone, err := federation.NewFollower(config)
	if err != nil {
		return config, program.Usagef("--zone-root: %w", err)
	}
	zone.Close()
	return config, nil
}
