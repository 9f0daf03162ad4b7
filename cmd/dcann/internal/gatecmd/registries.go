package gatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/zonewatch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/gate"
)

// registrySettings say which registries a gate believes.
type registrySettings struct {
	trust, ca                    string
	proxyAll                     bool
	nodes                        []string
	zone                         cli.ZoneFlags
	zoneRefresh, refresh, outage time.Duration
}

func (s *registrySettings) add(f *pflag.FlagSet) {
	f.StringVar(&s.trust, "trust", "",
		"trust file with the logs to believe; with --zone, its witnesses are demanded instead of the zone's")
	f.StringSliceVar(&s.nodes, "registry", nil, "with --trust alone: URLs of the nodes to ask (default: those in the trust file)")
	f.StringVar(&s.ca, "ca", "", "PEM file with the authorities that sign the certificates of registries (default: the system's)")
	f.BoolVar(&s.proxyAll, "proxy-all", false, cli.ProxyAllUsage)
	s.zone.Add(f)
	f.DurationVar(&s.zoneRefresh, "zone-refresh", federation.DefaultRefresh, "how often the root zone is fetched: 1s to 1h")
	f.DurationVar(&s.refresh, "refresh", resolver.DefaultRefresh, "how long a proved record is used without asking again: 1s to 5m")
	f.DurationVar(&s.outage, "outage", gate.DefaultOutage,
		"how long reads under a grant go on while a country is unreachable: 5m to 12h")
	process.Mark(f, process.IsPath, "trust", "ca", "zone-root")
}

func (s *registrySettings) check() error {
	return cmp.Or(between("zone-refresh", s.zoneRefresh, time.Second, time.Hour),
		between("refresh", s.refresh, time.Second, proof.MaxAge), between("outage", s.outage, proof.MaxAge, 12*time.Hour))
}

func between(name string, d, least, most time.Duration) error {
	if d < least || d > most {
		return cli.Usagef("%s is %s: expected %s to %s", name, d, least, most)
	}
	return nil
}

// registries has the settings of a gate's resolver, and the root zone that it follows.
type registries struct {
	trust   resolver.Trust
	options resolver.Options
	zone    *federation.Follower // nil with a trust file alone
	refresh time.Duration        // of the zone
}

// open reads the trust file, and the copy of the root zone. It asks nobody. The caller has locked data.
func (s *registrySettings) open(a *cli.Session, data string, metrics prometheus.Registerer) (*registries, error) {
	a.CA, a.ProxyAll = cmp.Or(s.ca, a.CA), s.proxyAll || a.ProxyAll
	r := &registries{refresh: s.zoneRefresh}
	trust, err := s.openTrust(a, data, r)
	if err != nil {
		return nil, err
	}
	transport, err := a.Transport()
	if err != nil {
		return nil, err
	}
	fetches := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_resolver_fetches_total",
		Help: "Times that a country was asked, by result: proved, unreachable, stale, unverifiable, lie or cache-failed."},
		[]string{"country", "result"})
	metrics.MustRegister(fetches)
	if r.zone != nil {
		metrics.MustRegister(zonewatch.Metrics(r.zone))
	}
	r.trust, r.options = trust, resolver.Options{
		Cache: resolver.Dir(filepath.Join(data, resolverDir)), Refresh: s.refresh, Transport: transport,
		OnFetch: func(c registry.Country, e *resolver.Error) { fetches.WithLabelValues(string(c), resultOf(e)).Inc() },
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
func (s *registrySettings) openTrust(a *cli.Session, data string, r *registries) (resolver.Trust, error) {
	var text []byte
	signers := new(proof.Trust)
	if s.trust != "" {
		var err error
		if text, err = cli.ReadTrust(s.trust); err == nil {
			signers, err = proof.ParseTrust(text)
		}
		if err != nil {
			return nil, cli.Usage(fmt.Errorf("--trust: %w", err))
		}
	}
	zone, err := s.zone.Config(a)
	switch {
	case errors.Is(err, cli.ErrNoZone) && s.trust == "":
		return nil, cli.Usagef("expected --trust, or --zone and --zone-root: they say which registries the gate believes")
	case errors.Is(err, cli.ErrNoZone):
		nodes := s.nodes
		if len(nodes) == 0 && !slices.ContainsFunc(signers.Logs(), func(l proof.Log) bool { return len(l.URLs) > 0 }) {
			nodes = strings.Split(a.Registry, ",")
		}
		trust, err := resolver.Pinned(text, nodes...)
		if err != nil {
			return nil, cli.Usage(err)
		}
		return trust, nil
	case err != nil:
		return nil, err
	}
	zone.Dir = federation.Dir(filepath.Join(data, zoneDir))
	if r.zone, err = federation.NewFollower(zone); err != nil {
		return nil, cli.Usagef("--zone-root: %v", err)
	}
	return resolver.Demanding(r.zone, signers), r.zone.Load()
}

// follow refreshes the root zone, if there is one, until ctx is done.
func (r *registries) follow(ctx context.Context, log *slog.Logger) {
	if r.zone != nil {
		r.zone.Run(ctx, r.refresh, zonewatch.Reporter(r.zone, log))
	}
}

// warning returns what is wrong with the root zone, or "".
func (r *registries) warning() string {
	if r.zone == nil {
		return ""
	}
	return zonewatch.Warning(r.zone)
}

func (r *registries) close() {
	if r.zone != nil {
		r.zone.Close()
	}
}
