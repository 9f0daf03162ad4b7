package lookup

import (
	"log/slog"
	"runtime"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// Resources is what all handlers share: the configuration, the limits, the metrics, and the semaphores for expensive work.
type Resources struct {
	config  Config
	Log     *slog.Logger
	metrics *metrics
	Limits  *Limits
	Closed  chan struct{} // closed by Server.Close, to end the streams

	// These semaphores limit CPU-bound work, so that time is left for Raft. A leader would lose its leadership if its Raft work
	// had to queue behind a thousand clients. A goroutine sends to a channel to acquire a token, and receives to release it.
	// WorkerTokens is for rendering a batch chunk or a short proof. It has many tokens, because rendering may block on the disk.
	WorkerTokens   chan struct{}
	PageTokens     chan struct{} // for rendering an expensive response, such as a record's history (pages.go)
	CompressTokens chan struct{} // for compressing a chunk of a response

	RenderingStreams atomic.Int64 // event streams that are rendering, or waiting for their turn to render
	Throttle         Throttle     // slows bulk work down while the machine is overloaded
}

// NewResources returns the resources for one Server. It applies the defaults of config, and registers the metrics.
func NewResources(config Config, log *slog.Logger) *Resources {
	config = config.withDefaults()
	shared := &Resources{
		config:         config,
		Log:            log,
		metrics:        newMetrics(config.Metrics),
		Closed:         make(chan struct{}),
		WorkerTokens:   make(chan struct{}, 8*UsableCPUs()),
		PageTokens:     NewHeavyWorkSemaphore(),
		CompressTokens: NewHeavyWorkSemaphore(),
	}
	shared.Limits = newLimits(config, shared.metrics)
	shared.Throttle.closed = shared.Closed
	shared.Throttle.InFlight = func() int64 {
		return shared.Limits.Pages.Used() + shared.Limits.Resolves.Used() + shared.RenderingStreams.Load()
	}
	return shared
}

// Config returns the configuration, with defaults applied.
func (s *Resources) Config() Config { return s.config }

// RejectionCounter returns the metric that counts the requests rejected by the named limit.
func (s *Resources) RejectionCounter(limitName string) prometheus.Counter {
	return s.metrics.limited.WithLabelValues(limitName)
}

// RegisterBudgetGauge registers a gauge for how much of the named budget is in use.
func (s *Resources) RegisterBudgetGauge(budgetName string, amountUsed func() float64) {
	s.metrics.inUse(budgetName, amountUsed)
}

// NewHeavyWorkSemaphore returns a semaphore with one token for every two cores, which leaves the other cores to short requests.
func NewHeavyWorkSemaphore() chan struct{} { return make(chan struct{}, max(1, UsableCPUs()/2)) }

// UsableCPUs returns how many goroutines can run in parallel. That can be fewer than GOMAXPROCS, which may be set above the
// number of cores so that disk waits overlap.
func UsableCPUs() int { return min(runtime.GOMAXPROCS(0), runtime.NumCPU()) }
