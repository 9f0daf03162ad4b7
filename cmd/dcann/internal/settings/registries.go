package settings

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/telemetry"
	"github.com/dcann/dcann/resolver/trustfile"
)

// The directories below a server's data: what its resolver has proved, and its copy of the root zone.
const (
	resolverDir = "resolver"
	zoneDir     = "zone"
)

// defaultNode is asked if neither --registry nor the trust file has an address. It is the default of the clients too.
const defaultNode = "http://127.0.0.1:7400"

const caUsage = "PEM `file` of CA certificates for outgoing connections (default: the system CAs)"

// registrySettings say which registries the server of an organisation believes.
type registrySettings struct {
	trust, ca            string
	proxyAll, byName     bool
	nodes                []string
	zone                 program.ZoneFlags
	zoneRefresh, refresh time.Duration
}

func (s *registrySettings) add(f *pflag.FlagSet) {
	f.StringVar(&s.trust, "trust", "",
		"trust file with the trusted logs; with --zone, its witnesses are required instead of the zone's")
	f.StringSliceVar(&s.nodes, "registry", nil, "with --trust alone: node URLs to query (default: from the trust file)")
	f.StringVar(&s.ca, "ca", "", caUsage)
	f.BoolVar(&s.proxyAll, "proxy-all", false, program.ProxyAllUsage)
	f.BoolVar(&s.byName, "proxy-by-name", false, program.ProxyByNameUsage)
	s.zone.Add(f)
	f.DurationVar(&s.zoneRefresh, "zone-refresh", federation.DefaultRefresh, "root zone refresh interval: 1s to 1h")
	f.DurationVar(&s.refresh, "refresh", resolver.DefaultRefresh, "how long a verified record is cached: 1s to 5m")
	Annotate(f, IsPath, "trust", "ca", "zone-root")
}

// check checks the settings, and opens no file. The error is a usage error.
func (s *registrySettings) check() error {
	return cmp.Or(Between("zone-refresh", s.zoneRefresh, time.Second, time.Hour),
		Between("refresh", s.refresh, time.Second, proof.MaxAge))
}

// Registries has the settings of a server's resolver, and the root zone that it follows.
type Registries struct {
	Trust   resolver.Trust
	Options resolver.Options

	file    *trustfile.File
	zone    *federation.Follower // nil with a trust file alone
	refresh time.Duration        // of the zone

	cache   resolver.Dir
	damaged atomic.Pointer[error] // the result of the last checkCache
}

// OpenRegistries sets env.Registries. The role of an organisation's server calls it first, unless Proved wraps it. The
// runtime follows the root zone from then on, and closes it.
func (env *Env) OpenRegistries() (err error) {
	env.Registries, err = env.org.registries.open(env.Session, env.Service.Data, env.Metrics, env.Log)
	return err
}

// open reads the trust file, and the copy of the root zone. It asks nobody. The caller has locked data.
func (s *registrySettings) open(a *program.Session, data string, metrics prometheus.Registerer, log *slog.Logger) (*Registries, error) {
	a.CA = cmp.Or(s.ca, a.CA)
	a.ProxyAll = s.proxyAll || a.ProxyAll
	a.ProxyByName = s.byName || a.ProxyByName

	r := &Registries{refresh: s.zoneRefresh, cache: resolver.Dir(filepath.Join(data, resolverDir))}
	r.damaged.Store(new(error))
	trust, err := s.openTrust(a, data, r)
	if err != nil {
		return nil, err
	}
	transport, err := a.Network().Transport()
	if err != nil {
		return nil, err
	}

	fetches := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_resolver_fetches_total",
		Help: "Times that a country was asked, by result: proved, unreachable, stale, unverifiable, lie or cache-failed."},
		[]string{"country", "result"})
	metrics.MustRegister(fetches, prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "dcann_resolver_evidence",
		Help: "Files with evidence against a log."}, func() float64 {
		all, _ := os.ReadDir(filepath.Join(data, resolverDir, string(resolver.Evidence))) // absent until a log misbehaves
		return float64(len(slices.DeleteFunc(all, func(f os.DirEntry) bool { return strings.Contains(f.Name(), ".") })))
	}))
	if r.zone != nil {
		metrics.MustRegister(zonewatch.Metrics(r.zone))
	}

	fetchLog := telemetry.NewFetchLog(log, r.cache)
	r.Trust = trust
	r.Options = resolver.Options{
		Cache: r.cache, Refresh: s.refresh, Transport: transport,
		OnFetch: func(c registry.Country, e *resolver.Error) {
			fetches.WithLabelValues(string(c), resultOf(e)).Inc()
			r.file.Observe(c, e)
			fetchLog.Observe(c, e)
		},
	}
	return r, nil
}

func resultOf(e *resolver.Error) string {
	switch {
	case e == nil || e.Kind == resolver.Absent:
		return "proved"
	case e.Lie != nil:
		return "lie"
	}
	return string(e.Kind)
}

// openTrust returns whom to believe. With a root zone, it sets r.zone.
func (s *registrySettings) openTrust(a *program.Session, data string, r *Registries) (resolver.Trust, error) {
	zone, zoneErr := s.zone.Config(a)
	pinned := errors.Is(zoneErr, program.ErrNoZone)
	var nodes trustfile.Nodes
	if pinned {
		nodes = s.nodesFor
	}

	var err error
	r.file, err = trustfile.Open(s.trust, nodes)
	switch {
	case err != nil:
		return nil, program.Usage(fmt.Errorf("--trust: %w", err))
	case pinned && s.trust == "":
		return nil, program.Usagef("the server needs --trust, or --zone and --zone-root: they say which registries the server trusts")
	case pinned:
		return r.file, nil
	case zoneErr != nil:
		return nil, zoneErr
	}

	zone.Dir = federation.Dir(filepath.Join(data, zoneDir))
	if r.zone, err = federation.NewFollower(zone); err != nil {
		return nil, program.Usagef("--zone-root: %v", err)
	}
	return trustfile.Demanding(r.zone, r.file.Signers), r.zone.Load()
}

// nodesFor implements trustfile.Nodes.
func (s *registrySettings) nodesFor(signers *proof.Trust) []string {
	if len(s.nodes) == 0 && !slices.ContainsFunc(signers.Logs(), func(l proof.Log) bool { return len(l.URLs) > 0 }) {
		return []string{defaultNode}
	}
	return s.nodes
}

// follow refreshes the root zone, if there is one, until ctx is done.
func (r *Registries) follow(ctx context.Context, log *slog.Logger) {
	if r.zone != nil {
		r.zone.Run(ctx, r.refresh, zonewatch.Reporter(r.zone, log))
	}
}

// CacheDir returns the directory of the cached proofs.
func (r *Registries) CacheDir() string { return string(r.cache) }

// checkCache looks for a damaged file that fails every look-up in a country.
func (r *Registries) checkCache() { r.damaged.Store(new(r.cache.Check())) }

// damage returns what checkCache has found last.
func (r *Registries) damage() error { return *r.damaged.Load() }

// close releases the root zone.
func (r *Registries) close() {
	if r.zone != nil {
		r.zone.Close()
	}
}

// Countries returns the countries of the root zone, or else those of the trust file.
func (r *Registries) Countries() (all []registry.Country) {
	if r.zone == nil {
		for _, log := range r.file.Signers().Logs() {
			all = append(all, log.Country)
		}
	} else if zone := r.zone.Zone(); zone != nil {
		for _, c := range zone.Countries.Countries {
			all = append(all, c.Code)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// try reads whom the server believes, with an empty directory in place of its own. It is for dcann config check.
func (s *registrySettings) try(a *program.Session) error {
	// Opening creates the directory if it can, and works without it. A container's /tmp may be read-only.
	data := filepath.Join(os.TempDir(), "dcann-check-"+rand.Text())
	defer os.RemoveAll(data)

	r, err := s.open(a, data, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	if err == nil {
		r.close()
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
