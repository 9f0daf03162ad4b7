// Package zonewatch reports the status of the root zone that a server follows, in the server log, the metrics and the readiness
// checks.
package zonewatch

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry"
)

// NewRefreshLogger returns an onRefresh callback for Follower.Run. The callback logs changes of the zone version and of the
// refresh status, and logs any warnings at most once an hour. It is not safe for concurrent use.
func NewRefreshLogger(f *federation.Follower, log *slog.Logger) func(error) {
	var ( // the state that was last logged
		version   registry.ZoneVersion
		failure   bool
		copyFails bool
		warned    time.Time
		sources   []string
	)

	return func(err error) {
		switch {
		case err != nil && (!failure || f.CopyFails() != copyFails):
			log.Warn("the root zone cannot be refreshed", "error", err)
		case err == nil && (failure || version != f.Zone().Version):
			version = f.Zone().Version
			log.Info("following the root zone", "root", version.Root.Version, "targets", version.Targets.Version)
		}
		failure = err != nil
		copyFails = f.CopyFails()

		unusable := sourceWarnings(f)
		if len(unusable) > 0 && err == nil && !slices.Equal(unusable, sources) {
			log.Warn("a source of the root zone is unusable, and another copy serves", "error", errors.Join(f.SourceErrors()...))
		}
		sources = unusable

		warnings := ReadinessChecks(f, time.Now()).Warnings()
		if f.Zone() != nil && len(warnings) > 0 && time.Since(warned) > time.Hour {
			warned = time.Now()
			log.Warn("root zone", "what", strings.Join(warnings, "; "))
		}
	}
}

// ReadinessChecks returns two readiness checks: first for the zone's expiry, then for its sources. Pass a nil Follower if the
// server follows no zone.
func ReadinessChecks(f *federation.Follower, now time.Time) readiness.CheckList {
	var expiry, sources []string
	if f != nil {
		expiry = []string{"the root zone has not been fetched yet"}
		if z := f.Zone(); z != nil {
			expiry = z.Warnings(now)
		}
		sources = RefreshWarnings(f)
	}
	return readiness.CheckList{readiness.Warn.NewCheckFromMessages("zone-expiry", expiry...), readiness.Warn.NewCheckFromMessages("zone-sources", sources...)}
}

// RefreshWarnings returns a message for each problem with the zone's sources or the server's local copy. The messages contain no
// host names or paths.
func RefreshWarnings(f *federation.Follower) []string {
	warnings := sourceWarnings(f)
	if err := f.CopyError(); err != nil {
		warnings = append(warnings, "the copy of the root zone is damaged or cannot be written: "+errtext.PublicCauseOrLogHint(err))
	}
	return warnings
}

// AppendRefreshWarnings appends the result of RefreshWarnings to err, an error about a missing or expired zone.
func AppendRefreshWarnings(f *federation.Follower, err error) error {
	for _, warning := range RefreshWarnings(f) {
		err = fmt.Errorf("%w; %s", err, warning)
	}
	return err
}

func sourceWarnings(f *federation.Follower) (warnings []string) {
	errs := f.SourceErrors()
	for i, err := range errs {
		if err == nil {
			continue
		}

		source := "the address"
		if len(errs) > 1 {
			source = fmt.Sprint("address ", i+1)
		}
		warnings = append(warnings, source+" in the setting 'zone' gives no usable root zone: "+errtext.PublicCauseOrLogHint(err))
	}
	return warnings
}

// NewMetricsCollector returns a collector for the zone's metrics. Each metric has one value per signed file, distinguished by the
// label "role".
func NewMetricsCollector(f *federation.Follower) metric.CollectorFunc {
	return func(s metric.SampleWriter) {
		roles := []federation.Role{{Name: "timestamp", Validity: federation.TimestampValidity}} // a missing zone counts as expired
		if zone := f.Zone(); zone != nil {
			roles = zone.Roles[:]
		}
		for _, r := range roles {
			left := max(0, float64(time.Until(r.Expires))/float64(r.Validity))
			s.Gauge("dcann_zone_validity_left", "Share of its validity that a file of the root zone has left; 0 without a zone.",
				left, "role", r.Name)
			s.Gauge("dcann_zone_version", "Version of a file of the root zone.", float64(r.Version), "role", r.Name)
		}
	}
}

// OpenFollower returns a Follower with the zone loaded from its local copy in the server's data directory, and registers its
// metrics. It makes no network request.
func OpenFollower(c federation.Config, dataDir string, metrics prometheus.Registerer) (*federation.Follower, error) {
	c.Dir = federation.Dir(filepath.Join(dataDir, "zone"))
	f, err := federation.NewFollower(c)
	if err != nil {
		return nil, fmt.Errorf("zone-root: %w", err)
	}
	metrics.MustRegister(NewMetricsCollector(f))
	return f, f.Load()
}
