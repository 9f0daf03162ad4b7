package coalitioncmd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/apps/coalition"
)

var (
	members  = prometheus.NewDesc("dcann_coalition_members", "Grants to the coalition that are not known to have ended.", nil, nil)
	troubled = prometheus.NewDesc("dcann_coalition_gates_failing", "Gates whose last poll failed.", nil, nil)
	due      = prometheus.NewDesc("dcann_coalition_due_seconds", "Unix time at which the next table is due.", nil, nil)
	outcomes = prometheus.NewDesc("dcann_coalition_last_count_grants", "Grants in the last count, by outcome.", []string{"outcome"}, nil)
	took     = prometheus.NewDesc("dcann_coalition_last_count_seconds", "How long the last count took.", nil, nil)
)

// collect shows the status of a coalition to Prometheus.
func collect(s coalition.Status, to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}

	all := 0
	failing := 0
	for _, gate := range s.Gates {
		all += gate.Members
		if gate.Problem != "" {
			failing++
		}
	}

	gauge(members, float64(all))
	gauge(troubled, float64(failing))
	gauge(due, float64(s.Due.Unix()))
	if s.Count != nil {
		gauge(took, s.Count.Seconds)
		for _, o := range coalition.Outcomes {
			gauge(outcomes, float64(s.Count.Outcomes[o]), string(o))
		}
	}
}
