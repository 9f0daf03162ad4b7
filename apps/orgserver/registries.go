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

// resolverDir is the directory below a server's data that has what its resolver has proved.
const resolverDir = "resolver"

// Registries are the registries that a server trusts.
type Registries struct {
	File        *trustfile.File
	Zone        federation.Config // without a Root, the trust file alone counts
	ZoneRefresh time.Duration
	Options     resolver.Options // the server adds Cache and OnFetch
	Trust       resolver.Trust   // the server sets it

	zone    *federation.Follower // nil with a trust file alone
	cache   resolver.Dir
	damaged atomic.Pointer[error] // the result of the last checkCache
}

// open completes r. The caller has locked data.
func (r *Registries) open(data string, metrics prometheus.Registerer, log *slog.Logger) (err error) {
	r.cache = resolver.Dir(filepath.Join(data, resolverDir))
	r.damaged.Store(new(error))

	r.Trust = r.File
	if r.Zone.Root != nil {
		if r.zone, err = zonewatch.Open(r.Zone, data, metrics); err != nil {
			return err
		}
		r.Trust = trustfile.Demanding(r.zone, r.File.Signers)
	}

	fetchLog := telemetry.NewFetchLog(log, r.cache, metrics)
	r.Options.Cache = r.cache
	r.Options.OnFetch = func(c registry.Country, e *resolver.Error) {
		r.File.Observe(c, e)
		fetchLog.Observe(c, e)
	}
	return nil
}

// checks returns the checks of the cache, the trust file and the root zone. fault is Parts.FaultLevel.
func (r *Registries) checks(fault readiness.Level) readiness.List {
	list := readiness.List{
		cmp.Or(fault, readiness.Fail).Check("cache", *r.damaged.Load()),
		readiness.Warn.Texts("trust", r.File.Warnings()...),
	}
	return append(list, zonewatch.Checks(r.zone, time.Now())...)
}

// CacheDir returns the directory of the cached proofs.
func (r *Registries) CacheDir() string { return string(r.cache) }

// checkCache looks for a damaged file that fails every look-up in a country.
func (r *Registries) checkCache() { r.damaged.Store(new(r.cache.Check())) }

// close releases the root zone.
func (r *Registries) close() {
	if r.zone != nil {
		r.zone.Close()
	}
}

// Countries returns the countries of the root zone, or else those of the trust file.
func (r *Registries) Countries() (all []registry.Country) {
	if r.zone == nil {
		for _, log := range r.File.Signers().Logs() {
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
