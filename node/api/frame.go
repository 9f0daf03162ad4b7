package api

import (
	"log/slog"
	"runtime"
	"sync/atomic"
)

// frame is what all handlers share: settings, limits, metrics, and turns on the processors.
type frame struct {
	config  Config
	log     *slog.Logger
	metrics *metrics
	limits  *limits
	closed  chan struct{} // closed by Server.Close, to end the streams

	// Tokens for work that keeps a processor busy for long. Work that waits for a token leaves the processors
	// to the node's other work. If a leader's own work had to queue behind that of a thousand clients, it
	// would lose its leadership.
	workers chan struct{} // one token for each chunk of identifiers or short bundle; it may wait for the disk
	parsing chan struct{} // one token for each signature being checked
	paging  chan struct{} // one token for each page being rendered
	packing chan struct{} // one token for each piece of an answer being compressed
	tellers atomic.Int64  // streams that have a token of eventHandlers.telling, or wait for one
	strain  strain        // makes work that can wait pause while the machine is busy
}

func newFrame(config Config, log *slog.Logger) *frame {
	config = config.withDefaults()
	f := &frame{
		config:  config,
		log:     log,
		metrics: newMetrics(config.Metrics),
		closed:  make(chan struct{}),
		workers: make(chan struct{}, 8*runtime.GOMAXPROCS(0)),
		parsing: make(chan struct{}, runtime.GOMAXPROCS(0)),
		paging:  longWorkTokens(),
		packing: longWorkTokens(),
	}
	f.limits = newLimits(config, f.metrics)
	f.strain.closed = f.closed
	f.strain.crowd = func() int64 { return f.limits.pages.Used() + f.limits.resolves.Used() + f.tellers.Load() }
	return f
}

// longWorkTokens has a token for half of the processors, which leaves the others to short requests.
func longWorkTokens() chan struct{} { return make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)) }
