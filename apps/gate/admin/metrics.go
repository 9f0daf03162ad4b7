package admin

import (
	"context"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/server"
)

// RegisterMetrics adds the state and the backlog of a gate to the metrics of its server (docs/reference/metrics.md).
func (m *Monitor) RegisterMetrics(h *server.HTTP, g *gate.Gate) {
	h.Metrics.MustRegister(m.stateMetrics(h, g), backlogMetrics(g))
}

func (m *Monitor) stateMetrics(h *server.HTTP, g *gate.Gate) metric.CollectorFunc {
	return func(s metric.SampleWriter) {
		checks := h.Checks()
		s.Gauge("dcann_gate_ready", "1 if the gate is ready, like dcann_ready.", metric.BoolToFloat(checks.Err() == nil))
		s.Gauge("dcann_gate_warnings", "Warnings that /readyz gives.", float64(len(checks.Warnings())))
		s.Gauge("dcann_gate_damaged_files", "Files whose content is missing or has changed.", float64(g.DamagedFileCount()))
		s.Gauge("dcann_gate_rotation_keys_changed", "1 for 72 hours after a change of the provider's rotation keys.",
			metric.BoolToFloat(g.RotationKeysChangedRecently()))

		if cert := h.Listener.Certificate(); cert != nil {
			s.Gauge("dcann_gate_certificate_expiry_seconds", "Unix time at which the certificate expires.",
				float64(cert.ExpiryTime().Unix()))
		}
		if n := m.health.Load().inodes; n.known() {
			s.Gauge("dcann_gate_inodes", "Inodes of the file system under the data directory that has the smallest share left.",
				float64(n.total))
			s.Gauge("dcann_gate_inodes_free", "Free inodes of that file system.", float64(n.free))
		}
	}
}

// backlogTimeout is how long a scrape waits for the store before it omits the backlog metrics.
const backlogTimeout = 2 * time.Second

// backlogMetrics exports gate.MaintenanceBacklog as gauges.
func backlogMetrics(g *gate.Gate) metric.CollectorFunc {
	var reads singleflight.Group // concurrent reads are merged, so that a hung disk blocks only one goroutine
	return func(s metric.SampleWriter) {
		ctx, cancel := context.WithTimeout(context.Background(), backlogTimeout)
		defer cancel()

		var read singleflight.Result
		select {
		case read = <-reads.DoChan("", func() (any, error) { return g.MaintenanceBacklog(ctx) }):
		case <-ctx.Done():
			return
		}
		if read.Err != nil { // /readyz reports a failure of the store
			return
		}

		backlog := read.Val.(gate.MaintenanceBacklog)
		s.Gauge("dcann_gate_erasures_waiting", "Erased customers whose remains are still searched for.", float64(backlog.Erasures))
		for _, p := range backlog.Passes {
			s.Gauge("dcann_gate_pass_running", "1 while a pass through the whole store is under way.",
				metric.BoolToFloat(p.Running), "pass", p.Name)
			s.Gauge("dcann_gate_pass_items", "Rows or files that the current or last pass has visited.", float64(p.Items), "pass", p.Name)
		}
	}
}
