package settings

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/internal/timeutil"
)

// Readiness is the content of a server's ready file.
type Readiness struct {
	HTTP    string `json:"http"`             // URL of the listener; empty without one
	Issuer  string `json:"issuer,omitzero"`  // of a gate: the URL in the provider's record; of a connector: its url
	Wallet  string `json:"wallet,omitzero"`  // of the wallet's host: the URL for browsers
	Key     string `json:"key,omitzero"`     // of a witness or an auditor, for trust files
	Zone    string `json:"zone,omitzero"`    // of the keeper: the URL of the root zone
	API     string `json:"api,omitzero"`     // of a connector: the URL for applications
	Admin   string `json:"admin,omitzero"`   // unix:PATH
	Monitor string `json:"monitor,omitzero"` // URL
}

// openServer is a server whose role is open.
type openServer struct {
	*Env
	parts   *Parts
	metrics *prometheus.Registry
	manager *Notifier // nil without Kind.Watchdog, or outside systemd

	networkWarnings  func() []string
	settingsWarnings []string
	signers          signerProbe

	ready     Readiness
	announced bool // whether the ready file was written
}

// run opens the server, and serves until parent is done or a part ends. It closes the parts in the opposite order, so
// the directory is unlocked last.
func (s *Settings) run(parent context.Context, log *slog.Logger) (err error) {
	memoryLimit := LimitMemory(s.Session, log)
	defer runtime.KeepAlive(Ballast(s.Session, s.kind.Ballast, memoryLimit))

	f := &openServer{metrics: prometheus.NewRegistry()}
	f.Env = &Env{Settings: s, Log: log, Metrics: f.metrics, Checks: f.checks}
	if err := f.load(); err != nil {
		return err
	}
	defer f.manager.Close()
	if !s.kind.AcceptsLoss && s.lacksStore() {
		if err := s.CheckFirstStart(parent); err != nil {
			return err
		}
	}

	if f.Listener, err = service.Open(s.Service, log); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Listener.Close()) }()
	if err := ClearReadyFile(s.readyFile); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, Unannounce(s.readyFile)) }()
	defer func() {
		if f.Registries != nil {
			f.Registries.close()
		}
	}()

	ctx, stop := context.WithCancel(context.WithoutCancel(parent))
	defer stop()
	detach := context.AfterFunc(parent, stop) // a server that is still opening stops without a delay
	f.parts, err = f.open(ctx)
	detach()
	switch {
	case err != nil && parent.Err() != nil:
		return nil // stopped before it was open
	case err != nil:
		return err
	}

	f.networkWarnings = s.Session.Network().Warnings()
	work := &group{stop: stop}
	if err := f.start(ctx, work); err != nil {
		work.run(func() error { return err })
	}
	f.awaitStop(ctx, parent)
	stop()

	err = work.Wait()
	if f.parts.Close != nil {
		err = errors.Join(err, f.parts.Close())
	}
	return err
}

// awaitStop returns when a part has ended ctx, or when parent is done and the server has drained.
func (f *openServer) awaitStop(ctx, parent context.Context) {
	select {
	case <-parent.Done():
	case <-ctx.Done():
	}
	f.manager.Send("STOPPING=1")
	if parent.Err() == nil {
		return
	}

	if f.Service.HTTP != "" {
		f.Drain.Run(ctx, f.delay, f.Log)
	}
	f.Log.Info("stopping")
}

// load does what can fail before anything is written.
func (f *openServer) load() (err error) {
	f.Session.Keyring().SetUnattended()
	if err := f.Role.Load(f.Settings); err != nil {
		return err
	}
	f.settingsWarnings = f.Settings.warnings()
	if f.kind.Organisation != "" {
		if f.Signer, err = f.org.signer(f.Session); err != nil {
			return err
		}
	}
	if f.kind.Watchdog > 0 {
		if f.manager, err = NewNotifier(f.Session); err != nil {
			return program.Usage(err)
		}
	}
	return nil
}

// start starts all that runs until ctx is done.
func (f *openServer) start(ctx context.Context, work *group) error {
	f.startSignerProbe(ctx, work)
	if f.Service.HTTP != "" {
		f.ready.HTTP = f.Listener.URL()
		f.monitor(cmp.Or(f.parts.OwnProbes, f.Metrics))
		work.run(func() error { return f.Listener.Serve(ctx, f.public()) })
	}
	if f.parts.Run != nil {
		work.run(func() error { return f.parts.Run(ctx) })
	}
	if f.kind.Organisation == "" {
		return f.announce() // as soon as it listens
	}

	if err := f.listenPrivately(ctx, work); err != nil {
		return err
	}
	f.Log.Info("listening", "http", f.ready.HTTP, f.kind.Organisation, f.org.id, "version", f.Session.Version)
	f.manager.Send("READY=1\nSTATUS=answering at " + f.ready.HTTP)
	work.Go(func() error {
		f.manager.Live(ctx, func(context.Context) error { return f.parts.Alive() })
		return nil
	})
	work.Go(func() error {
		f.Registries.follow(ctx, f.Log)
		return nil
	})
	work.run(func() error { return f.watch(ctx) })
	return nil
}

// startSignerProbe makes the first probe at once, so that a server without its agent is never reported as healthy.
func (f *openServer) startSignerProbe(ctx context.Context, work *group) {
	f.signers.keys = f.Session.Keyring().AgentKeys()
	f.signers.log = f.Log
	if len(f.signers.keys) == 0 {
		return
	}

	f.signers.probe()
	work.Go(func() error {
		f.signers.run(ctx)
		return nil
	})
}

// checks returns the server's list: the checks of all servers, and those of its role.
func (f *openServer) checks() readiness.List {
	level := cmp.Or(f.parts.FaultLevel, readiness.Fail)
	list := readiness.List{readiness.Fail.Check("serving", f.Drain.Err())}
	if f.Registries != nil {
		list = append(list, level.Check("cache", f.Registries.damage()), readiness.Warn.Texts("trust", f.Registries.file.Warnings()...))
		list = append(list, zonewatch.Checks(f.Registries.zone, time.Now())...)
	}
	list = append(list, level.Check("signer", f.signers.err()))
	if f.parts.Checks != nil {
		list = append(list, f.parts.Checks()...)
	}
	if _, warns := f.Role.(Warner); warns {
		list = append(list, readiness.Warn.Texts("settings", f.settingsWarnings...))
	}
	return append(list,
		readiness.Warn.Texts("ca", f.networkWarnings()...),
		readiness.Warn.Texts("certificate", f.Listener.Certificate().ValidityWarning()),
		readiness.Warn.Texts("certificate-files", f.Listener.Certificate().ReloadWarning()))
}

// probes returns a handler for the server's probes, which passes other requests to next.
func (f *openServer) probes(to readiness.Audience, metrics, next http.Handler) readiness.Probes {
	server := readiness.Server{Role: f.kind.Name, Version: f.Session.Version}
	return readiness.Probes{Checks: f.checks, Audience: to, Server: server, Metrics: metrics, Next: next}
}

// public returns the handler of the public address. An organisation has no metrics there: they would tell strangers when
// its customers are active.
func (f *openServer) public() http.Handler {
	h := f.parts.Public
	switch {
	case f.kind.Organisation != "":
		probes := f.probes(readiness.StatusOnly, nil, h)
		probes.Below = f.parts.ProbesAt
		h = f.org.confirmDomain(probes)
	case f.parts.OwnProbes == nil:
		h = f.probes(readiness.Public, promhttp.HandlerFor(f.metrics, promhttp.HandlerOpts{}), h)
	}
	if f.parts.Front != nil {
		h = f.parts.Front(h)
	}
	if f.parts.OwnProbes == nil {
		h = service.NoStoreByDefault(h)
	}
	return f.Drain.Handler(h)
}

// listenPrivately serves the operator's socket and the address of --monitor.
func (f *openServer) listenPrivately(ctx context.Context, work *group) error {
	metrics := promhttp.HandlerFor(f.metrics, promhttp.HandlerOpts{MaxRequestsInFlight: 4})
	serve := func(l net.Listener, next http.Handler) {
		if next == nil {
			next = http.NotFoundHandler()
		}
		work.run(func() error { return servePrivate(ctx, l, f.probes(readiness.Operator, metrics, next), f.Log) })
	}

	if path := f.socket(); path != "" {
		f.ready.Admin = "unix:" + path
		l, err := service.ListenAdmin(f.ready.Admin)
		if err != nil {
			return err
		}
		serve(l, f.parts.Admin)
	}

	if address := f.org.monitor; address != "" {
		l, err := service.ListenTCP(address)
		if err != nil {
			return service.Unopened("monitor "+address, err)
		}
		f.ready.Monitor = "http://" + l.Addr().String()
		serve(l, nil)
	}
	return nil
}

// servePrivate answers at l until ctx is done. It then cuts off the calls under way, and waits for their handlers.
func servePrivate(ctx context.Context, l net.Listener, handler http.Handler, log *slog.Logger) error {
	var running service.Handlers
	defer running.End()
	s := service.HTTPServer(running.Guard(service.NoStoreByDefault(handler)), log)
	if l.Addr().Network() == "unix" { // the other one is for monitors
		service.LogCalls(s, log)
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	return service.Serve(s, l)
}

// watch logs each change of readiness until ctx is done, and announces the server whenever it has become ready.
func (f *openServer) watch(ctx context.Context) error {
	said := ""
	ready := false
	for pause := 10 * time.Millisecond; timeutil.Sleep(ctx, pause); pause = min(pause*5/4, time.Second) {
		f.Registries.checkCache()
		switch err := f.checks().Err(); {
		case errors.Is(err, service.ErrStopping): // planned, so no warning
		case err == nil && !ready:
			said = ""
			ready = true
			if err := f.announce(); err != nil {
				return err // nobody would learn that the server is ready
			}
		case err != nil && !errors.Is(err, readiness.ErrStarting) && err.Error() != said:
			said = err.Error()
			ready = false
			f.Log.Warn("not ready", "why", err)
		}
	}
	return nil
}

// announce logs the line "ready", and writes the ready file the first time.
func (f *openServer) announce() error {
	r := f.ready
	if f.parts.Describe != nil {
		f.parts.Describe(&r)
	}
	if r.HTTP != "" {
		line := []any{"http", r.HTTP}
		for _, fact := range [][2]string{{"key", r.Key}, {"zone", r.Zone}, {"issuer", r.Issuer}, {"api", r.API}} {
			if fact[1] != "" {
				line = append(line, fact[0], fact[1])
			}
		}
		f.Log.Info("ready", append(line, "version", f.Session.Version)...)
	}

	if f.announced {
		return nil
	}
	f.announced = true
	f.Session.WarnOfIdlePassphrase()
	if err := Announce(r, f.readyFile); err != nil {
		return ReadyFileError(err)
	}
	if r.Wallet != "" {
		f.Session.Say("the wallet is at %s", r.Wallet)
	}
	return nil
}

// group runs the parts of a server. The first one that returns stops the others.
type group struct {
	errgroup.Group
	stop func()
}

func (g *group) run(part func() error) { g.Go(func() error { defer g.stop(); return part() }) }
