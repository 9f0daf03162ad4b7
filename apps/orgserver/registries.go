package orgserver

import (
	"cmp"
	"log/slog"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/telemetry"
	"github.com/dcann/dcann/resolver/trustfile"
)

// resolverDir is the subdirectory of a server's data directory that holds the resolver's cache.
const resolverDir = "resolver"

// TrustedRegistries describes which registries a server trusts, and holds the options and cache for resolving their records.
type TrustedRegistries struct {
	File        *trustfile.File
	Zone        federation.Config // if Zone.Root is nil, only the trust file is used
	ZoneRefresh time.Duration
	Options     resolver.Options // Server.Open sets Cache and OnFetch
	Trust       resolver.Trust   // set by Server.Open

	zone    *federation.Follower // nil if only a trust file is used
	cache   resolver.Dir
	damaged atomic.Pointer[error] // the result of the last checkCache
}

// The open method sets up the cache, r.Trust and the root zone follower. The caller must hold the lock on the data directory.
func (r *TrustedRegistries) open(data string, metrics prometheus.Registerer, log *slog.Logger) (err error) {
	r.cache = resolver.Dir(filepath.Join(data, resolverDir))
	r.damaged.Store(new(error))

	r.Trust = r.File
	if r.Zone.Root != nil {
		if r.zone, err = zonewatch.OpenFollower(r.Zone, data, metrics); err != nil {
			return err
		}
		r.Trust = trustfile.OverrideSigners(r.zone, r.File.Trust)
	}

	fetchLog := telemetry.NewFetchLogger(log, r.cache, metrics)
	r.Options.Cache = r.cache
	r.Options.OnFetch = func(c registry.Country, e *resolver.Error) {
		r.File.ObserveFetch(c, e)
		fetchLog.ObserveFetch(c, e)
	}
	return nil
}

// The checks method returns the readiness checks for the cache, the trust file and the root zone. The "fault" argument is the
// readiness level to report for a damaged cache (see server.Parts.FaultLevel).
func (r *TrustedRegistries) checks(fault readiness.Severity) readiness.CheckList {
	list := readiness.CheckList{
		cmp.Or(fault, readiness.Fail).NewCheck("cache", *r.damaged.Load()),
		readiness.Warn.NewCheckFromMessages("trust", r.File.Warnings()...),
	}
	return append(list, zonewatch.ReadinessChecks(r.zone, time.Now())...)
}

// CacheDir returns the directory of the cached proofs.
func (r *TrustedRegistries) CacheDir() string { return string(r.cache) }

// checkCache looks for a damaged cache file, which would make every lookup in a country fail, and records the result in
// r.damaged.
func (r *TrustedRegistries) checkCache() { r.damaged.Store(new(r.cache.Check())) }

func (r *TrustedRegistries) close() {
	if r.zone != nil {
		r.zone.Close()
	}
}

// Countries returns the countries in the root zone or, if there is no root zone, in the trust file.
func (r *TrustedRegistries) Countries() (countries []registry.Country) {
	if r.zone == nil {
		for _, log := range r.File.Trust().Logs() {
			countries = append(countries, log.Country)
		}
	} else if zone := r.zone.Zone(); zone != nil {
		for _, c := range zone.Countries.Countries {
			countries = append(countries, c.Code)
		}
	}
	slices.Sort(countries)
	return slices.Compact(countries)
}
