package cosigner

import (
	"errors"

	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
)

// The causes of a failed audit, as used in the metric label "cause".
const (
	unreachable  = "unreachable"
	suspected    = "suspicion"
	brokenRules  = "rules"
	laterRelease = "release"
	ownFiles     = "files"
)

// causeOf maps an audit error to one of the causes above, and nil to "".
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

// collect adds metrics for the most recent audits. The label "country" is empty when auditing a single registry.
func (r *watchedLogs) collect(s metric.SampleWriter) {
	for code, a := range r.lastAudits() {
		country := string(code)
		s.Gauge("dcann_audit_leaves", "Leaves of a log that keep the rules.", float64(a.progress.Audited), "country", country)
		s.Gauge("dcann_audit_rechecked_leaves", "Stored leaves that the present or last background check has read.",
			float64(a.progress.Rechecked), "country", country)
		for _, cause := range []string{unreachable, suspected, brokenRules, laterRelease, ownFiles} {
			s.Gauge("dcann_audit_failing",
				"1 if the last audit of a log has failed for this cause: unreachable, suspicion, rules, release or files.",
				metric.BoolToFloat(a.cause == cause), "country", country, "cause", cause)
		}
		for t, count := range a.lost {
			s.Gauge("dcann_audit_lost_entries", "Audited entries that the registry has lost by its last restore, by type.",
				float64(count), "country", country, "type", t.String())
		}
	}
}
