package api

import (
	"log/slog"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/labstack/echo/v4"

	listener "github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Server answers the HTTP requests of one node, or of a resolver. It is safe for concurrent use.
type Server struct {
	config  Config
	records records
	cluster Cluster      // nil in a resolver
	state   *state.Store // the same
	log     *slog.Logger
	echo    *echo.Echo
	routes  []*route
	metrics *metrics
	cache   *cache
	limits  *limits
	index   atomic.Pointer[indexHeader]
	sealed  atomic.Pointer[sealedHeader]

	lines chan struct{} // one token for each line under way in a batch of operations

	// Tokens for work that keeps a processor busy for long. Work that waits for a token leaves the processors
	// to the node's other work. If a leader's own work had to queue behind that of a thousand clients, it
	// would lose its leadership.
	workers chan struct{} // one token for each chunk of identifiers or short bundle; it may wait for the disk
	parsing chan struct{} // one token for each signature being checked
	proving chan struct{} // one token for each statement with a long bundle
	paging  chan struct{} // one token for each page being rendered
	strain  strain        // makes work that can wait pause while the machine is busy
	tellers atomic.Int64  // streams that have a token of telling, or wait for one
	telling chan struct{} // one token for each stream whose next events are being rendered
	told    eventPages
	packing chan struct{} // one token for each piece of an answer being compressed

	closing sync.Once
	closed  chan struct{} // closed by Close, to end the streams
}

// New returns the server of a node. It opens no files and no ports. Close the server before st.
func New(config Config, cl Cluster, st *state.Store, log *slog.Logger) (*Server, error) {
	s, err := newBase(config, log)
	if err != nil {
		return nil, err
	}
	s.records, s.cluster, s.state = ownRecords{s}, cl, st
	s.registerReads(s.ready)
	s.register()
	return s, nil
}

func newBase(config Config, log *slog.Logger) (*Server, error) {
	config = config.withDefaults()
	half := max(1, runtime.GOMAXPROCS(0)/2) // leaves processors to short requests, whatever else is asked for
	s := &Server{
		config:  config,
		log:     log,
		echo:    echo.New(),
		metrics: newMetrics(config.Metrics),
		lines:   make(chan struct{}, batchLines),
		workers: make(chan struct{}, 8*runtime.GOMAXPROCS(0)),
		parsing: make(chan struct{}, runtime.GOMAXPROCS(0)),
		proving: make(chan struct{}, half),
		paging:  make(chan struct{}, half),
		telling: make(chan struct{}, half),
		packing: make(chan struct{}, half),
		closed:  make(chan struct{}),
	}
	s.limits = newLimits(config, s.metrics)
	s.metrics.inUse("lines", func() float64 { return float64(len(s.lines)) })
	var err error
	if s.cache, err = newCache(config.CacheBytes); err != nil {
		return nil, err
	}
	s.index.Store(new(indexHeader))
	s.echo.HideBanner, s.echo.HidePort = true, true
	s.echo.HTTPErrorHandler = s.fail
	s.strain.closed = s.closed
	s.strain.crowd = func() int64 { return s.limits.pages.Used() + s.limits.resolves.Used() + s.tellers.Load() }
	go s.strain.watch()
	return s, nil
}

// now returns the time for which answers are rendered. It is registry time, by which the next operation would
// be judged.
func (s *Server) now() registry.Millis {
	return max(registry.MillisOf(s.config.Clock.Now()), s.state.LastTime())
}

// Handler returns the handler for all routes.
func (s *Server) Handler() http.Handler { return s.echo }

// HTTPServer returns an http.Server with the limits and time-outs that the handlers rely on. Before the
// caller shuts it down, it must call s.Close, which ends the streams. Shutdown waits for all running
// requests, and a stream may last as long as Config.StreamLife.
func (s *Server) HTTPServer() *http.Server { return HTTPServer(s.echo, s.log) }

// HTTPServer returns an http.Server for a handler that passes requests on to a Server. It has the limits and
// time-outs that a Server relies on.
func HTTPServer(handler http.Handler, log *slog.Logger) *http.Server {
	return listener.HTTPServer(handler, log)
}

// Close ends the streams, so that a shutdown need not wait for them. The server goes on answering requests.
func (s *Server) Close() {
	s.closing.Do(func() {
		close(s.closed)
		s.cache.close()
	})
}

// registerReads registers the routes of both nodes and resolvers (DESIGN 12). Every route with GET also has
// HEAD.
func (s *Server) registerReads(ready echo.HandlerFunc) {
	get, post := []string{http.MethodGet, http.MethodHead}, []string{http.MethodPost}
	s.route(get, wire.PathIdentifiers+"*", s.identifier).vary = valueVaryAccept
	s.route(get, wire.PathIdentifiers[:len(wire.PathIdentifiers)-1], s.identifierMissing).vary = valueVaryAccept
	s.route(post, wire.PathIdentifiers+"*", s.postIdentifier).vary = valueVaryAccept
	s.route(get, wire.PathRecords+":did", s.record)
	s.route(post, wire.PathResolve, s.resolveBatch).vary = valueVaryCoding
	s.route(get, wire.PathOpenAPI, s.openAPI).vary = valueVaryCoding
	s.route(get, wire.PathTerms, s.static("text/html; charset=utf-8", termsPage))
	s.route(get, wire.PathContext, s.static(wire.TypeJSONLD, []byte(contextFile)))
	s.route(get, wire.PathLive, s.live).unlimited = true
	s.route(get, wire.PathReady, ready).unlimited = true
	metrics := s.route(get, wire.PathMetrics, s.serveMetrics())
	metrics.unlimited, metrics.vary = true, valueVaryBoth
}

// register registers the routes that only a node has.
func (s *Server) register() {
	get, post := []string{http.MethodGet, http.MethodHead}, []string{http.MethodPost}
	s.route(get, wire.PathRecords+":did"+wire.SuffixOperations, s.history).vary = valueVaryCoding
	s.route(slices.Concat(get, post), wire.PathRecords+":did"+wire.SuffixBundle, s.recordBundle).vary = valueVaryCoding
	s.route(post, wire.PathBundles, s.bundles).vary = valueVaryCoding
	s.route(post, wire.PathRecords+":did"+wire.SuffixPrivate, s.private)
	s.route(get, wire.PathSubjects+":subject"+wire.SuffixBundle, s.subjectBundle).vary = valueVaryCoding
	for _, prefix := range logPrefixes {
		s.route(get, prefix+wire.PathCheckpoint, s.checkpoint)
		s.route(get, prefix+wire.PathTiles+"*", s.tile)
	}
	s.route(get, wire.PathZone+":file", s.zoneFile)
	for _, how := range append([]wire.Submission{{Path: wire.PathArrivals}, {Path: wire.PathDepartures}}, wire.Submissions...) {
		s.route(post, how.Path, s.submission(how))
	}
	s.route(post, wire.PathBatch, s.operationBatch).vary = valueVaryCoding
	s.route(get, wire.PathEvents, s.events).vary = valueVaryBoth
	s.route(get, wire.PathOrganisations, s.organisations).vary = valueVaryCoding
	s.route(get, wire.PathRegistry, s.registry)
}
