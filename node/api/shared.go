package api

import (
	"log/slog"
	"runtime"
	"sync/atomic"
)

// sharedState is what all handlers share: the configuration, the limits, the metrics, and the semaphores for expensive work.
type sharedState struct {
	config  Config
	log     *slog.Logger
	metrics *metrics
	limits  *limits
	closed  chan struct{} // closed by Server.Close, to end the streams

	// Semaphores for work that keeps a processor busy: a goroutine sends to take a token, and receives to release it. They
	// leave processor time for Raft. A leader whose own work queued behind a thousand clients would lose its leadership.
	workerTokens   chan struct{} // for rendering a chunk of a batch, or a short proof; large, as that may wait for the disk
	parseTokens    chan struct{} // for verifying a signature
	pageTokens     chan struct{} // for rendering an expensive response, such as a record's history (pages.go)
	compressTokens chan struct{} // for compressing a chunk of a response

	renderingStreams atomic.Int64 // event streams that are rendering, or waiting for their turn to render
	throttle         throttle     // slows bulk work down while the machine is overloaded
}

func newSharedState(config Config, log *slog.Logger) *sharedState {
	config = config.withDefaults()
	shared := &sharedState{
		config:         config,
		log:            log,
		metrics:        newMetrics(config.Metrics),
		closed:         make(chan struct{}),
		workerTokens:   make(chan struct{}, 8*usableProcessors()),
		parseTokens:    make(chan struct{}, usableProcessors()),
		pageTokens:     longWorkTokens(),
		compressTokens: longWorkTokens(),
	}
	shared.limits = newLimits(config, shared.metrics)
	shared.throttle.closed = shared.closed
	shared.throttle.inFlight = func() int64 {
		return shared.limits.pages.Used() + shared.limits.resolves.Used() + shared.renderingStreams.Load()
	}
	return shared
}

// longWorkTokens returns a semaphore for half of the processors, which leaves the others to short requests.
func longWorkTokens() chan struct{} { return make(chan struct{}, max(1, usableProcessors()/2)) }

// usableProcessors returns how many goroutines can compute at once. GOMAXPROCS may be higher, so that waits for the disk overlap.
func usableProcessors() int { return min(runtime.GOMAXPROCS(0), runtime.NumCPU()) }
