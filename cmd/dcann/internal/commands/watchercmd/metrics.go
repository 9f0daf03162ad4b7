package watchercmd

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
)

// The label country is empty for an auditor of one registry.
var (
	auditedMetric   = prometheus.NewDesc("dcann_audit_leaves", "Leaves of a log that keep the rules.", []string{"country"}, nil)
	recheckedMetric = prometheus.NewDesc("dcann_audit_rechecked_leaves",
		"Stored leaves that the present or last background check has read.", []string{"country"}, nil)
	failingMetric = prometheus.NewDesc("dcann_audit_failing",
		"1 if the last audit of a log has failed for this cause: unreachable, suspicion, rules, release or files.",
		[]string{"country", "cause"}, nil)
	lostMetric = prometheus.NewDesc("dcann_audit_lost_entries",
		"Audited entries that the registry has lost by its last restore, by type.", []string{"country", "type"}, nil)
)

// Why an audit can fail.
const (
	unreachable  = "unreachable"
	suspected    = "suspicion"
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

func (r *watchedLogs) collect(ch chan<- prometheus.Metric) {
	for country, a := range r.lastAudits() {
		ch <- prometheus.MustNewConstMetric(auditedMetric, prometheus.GaugeValue, float64(a.progress.Audited), string(country))
		ch <- prometheus.MustNewConstMetric(recheckedMetric, prometheus.GaugeValue, float64(a.progress.Rechecked), string(country))
		for _, cause := range []string{unreachable, suspected, brokenRules, laterRelease, ownFiles} {
			ch <- prometheus.MustNewConstMetric(failingMetric, prometheus.GaugeValue, server.OneIf(a.cause == cause),
				string(country), cause)
		}
		for t, count := range a.lost {
			ch <- prometheus.MustNewConstMetric(lostMetric, prometheus.GaugeValue, float64(count), string(country), t.String())
		}
	}
}
