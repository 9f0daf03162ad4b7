package server

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry/jws"
)

// Parts holds the role-specific handlers and hooks of an HTTP server. A server that listens must set Public and Checks. All other
// fields are optional.
type Parts struct {
	Public http.Handler // must limit the size of request bodies itself

	// The Run function and every function in Jobs run until their context is done. If one returns earlier, the server stops.
	Run  func(context.Context) error
	Jobs []func(context.Context) error
	// Close is called when all jobs and handlers have returned.
	Close func() error

	// Checks returns the server's own checks. It must not block.
	Checks func() readiness.CheckList
	// FaultLevel is the readiness level that is reported if an ssh-agent fails to sign, or if an organisation's server has a
	// damaged cache. The default is readiness.Fail.
	FaultLevel readiness.Severity
	// AgentKeys are the server's keys in an ssh-agent.
	AgentKeys []jws.PrivateKey
	// Alive returns an error if the server hangs.
	Alive func() error
	// Describe adds fields to the ready file and to the "ready" log line.
	Describe func(*Addresses)
	// AnnouncesLater means that a job calls HTTP.AnnounceReady. Otherwise the server announces its readiness as soon as it listens.
	AnnouncesLater bool

	// Middleware wraps all routes of the public listener, including the probes.
	Middleware func(http.Handler) http.Handler
	// HideDetails omits the metrics and the details of /readyz from the public listener.
	HideDetails bool
	// ProbePrefix returns the path prefix of /livez and /readyz on the public listener, with a trailing slash. Default: "/".
	ProbePrefix func() string
	// OwnProbes is set only if the Public handler serves /livez, /readyz and /metrics itself. The common metrics are then
	// registered with OwnProbes. The handler must build /readyz from HTTP.Checks, and set Cache-Control on all its responses.
	OwnProbes prometheus.Registerer
}

// JobThatCannotFail adapts a function for use as Parts.Run or in Parts.Jobs. The function must run until its context is done, and
// cannot fail.
func JobThatCannotFail(run func(context.Context)) func(context.Context) error {
	return func(ctx context.Context) error { run(ctx); return nil }
}

// HTTP implements Server for every role except the node. It provides a locked data directory, a public listener with TLS, the
// probes and the common metrics.
type HTTP struct {
	*Process
	Listener *httpservice.Service
	Metrics  *prometheus.Registry
	Drain    httpservice.ShutdownDrain // runs after the stop signal, before the contexts given to Parts are cancelled

	parts             *Parts
	signers           signerProbe
	stop              func() // cancels the context that OpenHTTPServer passed to openParts
	ready, broken     chan struct{}
	announced, failed sync.Once
}

// OpenHTTPServer locks the data directory, binds the listener, and calls openParts to build the Parts. The context passed to
// that function is cancelled when the server stops.
func OpenHTTPServer(ctx context.Context, p *Process, c httpservice.Config,
	openParts func(context.Context, *HTTP) (*Parts, error)) (Server, error) {
	c.OnLock = p.ClearReadyFile
	listener, err := httpservice.NewWithDirLock(c, p.Log)
	if err != nil {
		return nil, err
	}
	if err := listener.Listen(httpservice.ConnectionLimit(listener.Descriptors)); err != nil {
		return nil, errors.Join(err, listener.Close())
	}

	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	// During startup, a cancelled ctx stops the server without the shutdown delay.
	detach := context.AfterFunc(ctx, stop)
	defer detach()
	h := &HTTP{Process: p, Listener: listener, Metrics: prometheus.NewRegistry(),
		stop: stop, ready: make(chan struct{}), broken: make(chan struct{})}
	if h.parts, err = openParts(life, h); err != nil {
		stop()
		return nil, errors.Join(err, listener.Close())
	}

	h.signers = signerProbe{keys: h.parts.AgentKeys, log: p.Log}
	// Test the ssh-agent keys before serving, so that a server that cannot sign never looks healthy.
	h.signers.probe()
	return h, nil
}

// Run implements Server.
func (h *HTTP) Run(parent context.Context) error {
	jobs := h.parts.Jobs
	if h.parts.Run != nil {
		jobs = append(jobs, h.parts.Run)
	}
	if len(h.signers.keys) > 0 {
		jobs = append(jobs, JobThatCannotFail(h.signers.run))
	}
	listens := h.Listener.URL() != ""
	if listens {
		h.monitor(cmp.Or[prometheus.Registerer](h.parts.OwnProbes, h.Metrics))
		jobs = append(jobs, func(ctx context.Context) error { return h.Listener.Serve(ctx, h.public()) })
	}

	ctx, stop := context.WithCancel(context.WithoutCancel(parent))
	context.AfterFunc(ctx, h.stop)
	var work errgroup.Group
	for _, job := range jobs {
		work.Go(func() error {
			defer stop()
			err := job(ctx)
			if err != nil {
				h.failed.Do(func() { close(h.broken) })
			}
			return err
		})
	}
	if !h.parts.AnnouncesLater {
		h.AnnounceReady()
	}

	select {
	case <-ctx.Done():
	case <-parent.Done():
		if listens {
			h.Drain.Run(ctx, h.Delay, h.Log)
		}
		h.Log.Info("stopping")
	}
	stop()
	return work.Wait()
}

// Close implements Server. The directory is unlocked last.
func (h *HTTP) Close() (err error) {
	if h.parts.Close != nil {
		err = h.parts.Close()
	}
	return errors.Join(err, h.Listener.Close())
}

// Ready, Broken, Reload, CheckLiveness and Addresses implement Server.
func (h *HTTP) Ready() <-chan struct{}  { return h.ready }
func (h *HTTP) Broken() <-chan struct{} { return h.broken }
func (h *HTTP) Reload()                 { h.Listener.TriggerCertificateReload() }

func (h *HTTP) CheckLiveness(context.Context) error {
	if h.parts.Alive == nil {
		return nil
	}
	return h.parts.Alive()
}

func (h *HTTP) Addresses() Addresses {
	a := Addresses{HTTP: h.Listener.URL()}
	if h.parts.Describe != nil {
		h.parts.Describe(&a)
	}
	return a
}

// AnnounceReady logs the "ready" line. The first call also closes the Ready channel, which causes the ready file to be written.
func (h *HTTP) AnnounceReady() {
	if a := h.Addresses(); a.HTTP != "" {
		line := []any{"http", a.HTTP}
		for _, fact := range [][2]string{{"key", a.Key}, {"zone", a.Zone}, {"issuer", a.Issuer}, {"api", a.API}} {
			if fact[1] != "" {
				line = append(line, fact[0], fact[1])
			}
		}
		h.Log.Info("ready", append(line, "version", h.Version)...)
	}
	h.announced.Do(func() { close(h.ready) })
}

// Checks returns the checks common to all servers, plus Parts.Checks. Call it only after the parts have been opened.
func (h *HTTP) Checks() readiness.CheckList {
	list := readiness.CheckList{
		readiness.Fail.NewCheck("serving", h.Drain.Err()),
		cmp.Or(h.parts.FaultLevel, readiness.Fail).NewCheck("signer", h.signers.err()),
	}
	list = append(list, h.parts.Checks()...)
	return append(list,
		readiness.Warn.NewCheckFromMessages("certificate", h.Listener.Certificate().ValidityWarning()),
		readiness.Warn.NewCheckFromMessages("certificate-files", h.Listener.Certificate().ReloadWarning()))
}

// NewProbeHandler returns a handler for the server's probes, which passes other requests to next. metrics may be nil.
func (h *HTTP) NewProbeHandler(audience readiness.Audience, metrics, next http.Handler) readiness.ProbeHandler {
	server := readiness.ServerInfo{Role: h.Name, Version: h.Version}
	return readiness.ProbeHandler{Checks: h.Checks, Audience: audience, Server: server, Metrics: metrics, Next: next}
}

// public returns the handler of the public address.
func (h *HTTP) public() http.Handler {
	next := h.parts.Public
	switch {
	case h.parts.HideDetails:
		probes := h.NewProbeHandler(readiness.StatusOnly, nil, next)
		probes.PathPrefix = h.parts.ProbePrefix
		next = probes
	case h.parts.OwnProbes == nil:
		next = h.NewProbeHandler(readiness.Public, promhttp.HandlerFor(h.Metrics, promhttp.HandlerOpts{}), next)
	}
	if h.parts.Middleware != nil {
		next = h.parts.Middleware(next)
	}
	if h.parts.OwnProbes == nil {
		next = httpservice.NoStoreByDefault(next)
	}
	return h.Drain.Handler(next)
}
