package gatecmd

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/server"
)

var (
	erasuresDesc = prometheus.NewDesc("dcann_gate_erasures_waiting", "Erased customers whose remains are still searched for.", nil, nil)
	runningDesc  = prometheus.NewDesc("dcann_gate_pass_running", "1 while a pass through the whole store is under way.", []string{"pass"}, nil)
	itemsDesc    = prometheus.NewDesc("dcann_gate_pass_items", "Rows or files that the current or last pass has visited.", []string{"pass"}, nil)
)

// backlogTimeout is how long a scrape waits for the store. It then goes without the backlog's metrics.
const backlogTimeout = 2 * time.Second

// backlogCollector is a prometheus.Collector for gate.Backlog.
type backlogCollector struct {
	gate  *gate.Gate
	reads singleflight.Group // a hung disk blocks only one goroutine
}

func (*backlogCollector) Describe(to chan<- *prometheus.Desc) {
	to <- erasuresDesc
	to <- runningDesc
	to <- itemsDesc
}

func (c *backlogCollector) Collect(to chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), backlogTimeout)
	defer cancel()

	var read singleflight.Result
	select {
	case read = <-c.reads.DoChan("", func() (any, error) { return c.gate.Backlog(ctx) }):
	case <-ctx.Done():
		return
	}
	if read.Err != nil { // /readyz reports a failure of the store
		return
	}

	backlog := read.Val.(gate.Backlog)
	to <- prometheus.MustNewConstMetric(erasuresDesc, prometheus.GaugeValue, float64(backlog.Erasures))
	for _, p := range backlog.Passes {
		to <- prometheus.MustNewConstMetric(runningDesc, prometheus.GaugeValue, server.OneIf(p.Running), p.Name)
		to <- prometheus.MustNewConstMetric(itemsDesc, prometheus.GaugeValue, float64(p.Items), p.Name)
	}
}
