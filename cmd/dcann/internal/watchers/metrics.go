package watchers

import (
	"errors"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/internal/plumbing/zonewatch"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
)

// handler returns the routes of a witness, with its health and its metrics. zone can be nil.
func (p *post) handler(s *service.Service, w *witness.Witness, zone *federation.Follower) http.Handler {
	ready := func() (string, error) {
		if zone != nil && zone.Zone() == nil {
			return "", errNoZone
		}
		warnings, err := p.ready()
		if zone != nil && zonewatch.Warning(zone) != "" {
			warnings = append(warnings, zonewatch.Warning(zone))
		}
		return strings.Join(warnings, ", but "), err
	}
	metrics := prometheus.NewRegistry()
	process.Monitor(metrics, p.Session, s, ready)
	metrics.MustRegister(&p.readiness)
	if zone != nil {
		metrics.MustRegister(zonewatch.Metrics(zone))
	}
	mux := http.NewServeMux()
	mux.Handle("/", w.Handler(metrics))
	process.Probes(mux, ready)
	return mux
}

var errNoZone = errors.New("this witness has no root zone yet: its log says why")

// The label country is empty for an auditor of one registry.
var (
	auditedMetric = prometheus.NewDesc("dcann_audit_leaves", "Leaves of a log that keep the rules.", []string{"country"}, nil)
	failingMetric = prometheus.NewDesc("dcann_audit_failing",
		"1 if the last audit of a log has failed for this cause: unreachable, rules, release or files.",
		[]string{"country", "cause"}, nil)
)

// Why an audit can fail.
const (
	unreachable  = "unreachable"
	brokenRules  = "rules"
	laterRelease = "release"
	ownFiles     = "files"
)

// causeOf returns why an audit has failed, or "".
func causeOf(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, registry.Unavailable):
		return unreachable
	case errors.Is(err, registry.Unverifiable):
		return brokenRules
	case errors.Is(err, audit.ErrUnknownType):
		return laterRelease
	}
	return ownFiles
}

// Describe implements prometheus.Collector.
func (r *readiness) Describe(ch chan<- *prometheus.Desc) {
	ch <- auditedMetric
	ch <- failingMetric
}

// Collect implements prometheus.Collector.
func (r *readiness) Collect(ch chan<- prometheus.Metric) {
	for country, a := range r.lastAudits() {
		ch <- prometheus.MustNewConstMetric(auditedMetric, prometheus.GaugeValue, float64(a.leaves), string(country))
		for _, cause := range []string{unreachable, brokenRules, laterRelease, ownFiles} {
			ch <- prometheus.MustNewConstMetric(failingMetric, prometheus.GaugeValue, process.OneIf(a.cause == cause), string(country), cause)
		}
	}
}
