package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/plumbing/zonewatch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// The directories below a server's data: what its resolver has proved, and its copy of the root zone.
const (
	resolverDir = "resolver"
	zoneDir     = "zone"
)

// RegistrySettings say which registries the server of an organisation believes.
type RegistrySettings struct {
	trust, ca            string
	proxyAll             bool
	nodes                []string
	zone                 cli.ZoneFlags
	zoneRefresh, refresh time.Duration
}

// Add adds the flags to f.
func (s *RegistrySettings) Add(f *pflag.FlagSet) {
	f.StringVar(&s.trust, "trust", "",
		"trust file with the logs to believe; with --zone, its witnesses are demanded instead of the zone's")
	f.StringSliceVar(&s.nodes, "registry", nil, "with --trust alone: URLs of the nodes to ask (default: those in the trust file)")
	f.StringVar(&s.ca, "ca", "", "PEM file with the authorities that sign the certificates of all that it asks (default: the system's)")
	f.BoolVar(&s.proxyAll, "proxy-all", false, cli.ProxyAllUsage)
	s.zone.Add(f)
	f.DurationVar(&s.zoneRefresh, "zone-refresh", federation.DefaultRefresh, "how often the root zone is fetched: 1s to 1h")
	f.DurationVar(&s.refresh, "refresh", resolver.DefaultRefresh, "how long a proved record is used without asking again: 1s to 5m")
	Mark(f, IsPath, "trust", "ca", "zone-root")
}

// Check checks the settings, and opens no file. The error is a usage error.
func (s *RegistrySettings) Check() error {
	return cmp.Or(Between("zone-refresh", s.zoneRefresh, time.Second, time.Hour),
		Between("refresh", s.refresh, time.Second, proof.MaxAge))
}

// Between returns a usage error if the setting with this name is out of its range.
func Between(name string, d, least, most time.Duration) error {
	if d < least || d > most {
		return cli.Usagef("%s is %s: expected %s to %s", name, d, least, most)
	}
	return nil
}

// Registries has the settings of a server's resolver, and the root zone that it follows.
type Registries struct {
	Trust   resolver.Trust
	Options resolver.Options

	signers *proof.Trust         // of the trust file
	zone    *federation.Follower // nil with a trust file alone
	refresh time.Duration        // of the zone
}

// Open reads the trust file, and the copy of the root zone. It asks nobody. The caller has locked data.
func (s *RegistrySettings) Open(a *cli.Session, data string, metrics prometheus.Registerer) (*Registries, error) {
	a.CA, a.ProxyAll = cmp.Or(s.ca, a.CA), s.proxyAll || a.ProxyAll
	r := &Registries{refresh: s.zoneRefresh}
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
		all, _ := os.ReadDir(filepath.Join(data, resolverDir, string(resolver.Evidence))) // absent until the first lie
		return float64(len(slices.DeleteFunc(all, func(f os.DirEntry) bool { return strings.Contains(f.Name(), ".") })))
	}))
	if r.zone != nil {
		metrics.MustRegister(zonewatch.Metrics(r.zone))
	}
	r.Trust, r.Options = trust, resolver.Options{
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
func (s *RegistrySettings) openTrust(a *cli.Session, data string, r *Registries) (resolver.Trust, error) {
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
	r.signers = signers
	zone, err := s.zone.Config(a)
	switch {
	case errors.Is(err, cli.ErrNoZone) && s.trust == "":
		return nil, cli.Usagef("expected --trust, or --zone and --zone-root: they say which registries the server believes")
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

// Follow refreshes the root zone, if there is one, until ctx is done.
func (r *Registries) Follow(ctx context.Context, log *slog.Logger) {
	if r.zone != nil {
		r.zone.Run(ctx, r.refresh, zonewatch.Reporter(r.zone, log))
	}
}

// Warning returns what is wrong with the root zone, or "".
func (r *Registries) Warning() string {
	if r.zone == nil {
		return ""
	}
	return zonewatch.Warning(r.zone)
}

// Close releases the root zone.
func (r *Registries) Close() {
	if r.zone != nil {
		r.zone.Close()
	}
}

// Countries returns the countries of the root zone, or else those of the trust file.
func (r *Registries) Countries() (all []registry.Country) {
	if r.zone == nil {
		for _, log := range r.signers.Logs() {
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

// Try reads whom the server believes, with an empty directory in place of its own. It is for dcann config check.
func (s *RegistrySettings) Try(a *cli.Session) error {
	data, err := os.MkdirTemp("", "dcann-check-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(data)
	a.Registry = "http://127.0.0.1:7400" // the default of --registry, for a trust file without addresses
	r, err := s.Open(a, data, prometheus.NewRegistry())
	if err == nil {
		r.Close()
	}
	return err
}
