package orgserver

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// Readiness is the content of a server's ready file.
type Readiness struct {
	HTTP    string `json:"http"` // URL of the listener
	Admin   string `json:"admin,omitzero"`
	Monitor string `json:"monitor,omitzero"` // URL
}

// run runs a server until parent is done.
func (s *settings) run(parent context.Context, a *cli.Session, log *slog.Logger) (err error) {
	signal.Ignore(syscall.SIGHUP) // operators send it after a new certificate, which the server notices by itself
	env := &Env{Session: a, Data: s.service.Data, Log: log,
		Clients: &limit.Clients{Proxies: s.service.TrustedProxies, LoopbackToo: s.service.LimitLoopback}}
	if env.Signer, err = s.signer(a); err != nil {
		return err
	}
	s.service.Public = true
	listener, err := service.Open(s.service, log)
	if err != nil {
		return err
	}
	defer listener.Close()
	if err := errors.Join(process.Unannounce(s.readyFile), process.TryAnnounce(s.readyFile)); err != nil {
		return cli.Usagef("--ready-file: %w", err)
	}
	defer func() { err = errors.Join(err, process.Unannounce(s.readyFile)) }()
	f := newFront(s, env, listener)
	if env.Registries, err = s.registries.Open(a, env.Data, env.Metrics); err != nil {
		return err
	}
	defer env.Registries.Close()
	options := env.Registries.Options
	options.Cache, options.Backoff = newCache(options.Cache), true
	env.Resolver = resolver.New(env.Registries.Trust, options)
	defer env.Resolver.Close()

	ctx, stop := context.WithCancelCause(parent)
	var work sync.WaitGroup
	ready, err := s.listen(f, func(l net.Listener, h http.Handler) { work.Go(func() { stop(servePrivate(ctx, l, h, log)) }) })
	if ready.HTTP = listener.URL(); err != nil {
		stop(err)
	} else {
		log.Info("listening", "http", ready.HTTP, s.name, s.id)
		work.Go(func() { stop(listener.Serve(ctx, http.HandlerFunc(f.public))) })
		work.Go(func() { env.Registries.Follow(ctx, log) })
		work.Go(func() { stop(s.work(ctx, f, ready)) })
	}
	work.Wait()
	stop(nil)
	if parent.Err() == nil {
		err = context.Cause(ctx)
	}
	if parts := f.parts.Load(); parts != nil && parts.Close != nil {
		err = errors.Join(err, parts.Close())
	}
	return err
}

// listen binds the listeners that are not public, and passes each to serve.
func (s *settings) listen(f *front, serve func(net.Listener, http.Handler)) (ready Readiness, _ error) {
	if path := s.socket(); path != "" {
		l, err := service.ListenAdmin("unix:" + path)
		if err != nil {
			return ready, err
		}
		mux := f.monitor()
		mux.HandleFunc("/", f.admin)
		serve(l, mux)
		ready.Admin = "unix:" + path
	}
	if s.monitor != "" {
		l, err := net.Listen("tcp", s.monitor)
		if err != nil {
			return ready, service.Unopened("monitor "+s.monitor, err)
		}
		serve(l, f.monitor())
		ready.Monitor = "http://" + l.Addr().String()
	}
	return ready, nil
}

// servePrivate answers at l until ctx is done. It then cuts off the calls under way, and waits for their handlers.
func servePrivate(ctx context.Context, l net.Listener, handler http.Handler, log *slog.Logger) error {
	var running service.Handlers
	defer running.End()
	s := service.HTTPServer(running.Guard(handler), log)
	if l.Addr().Network() == "unix" { // the other one is for monitors
		service.LogCalls(s, log)
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	return service.Serve(s, l)
}

// work opens the role as soon as its key is proved, and runs it until ctx is done. It logs each change of health, and
// writes the ready file when the server is ready for the first time.
func (s *settings) work(ctx context.Context, f *front, ready Readiness) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	said, announced := "", false
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		if f.parts.Load() == nil && f.proveKey(ctx) {
			parts, err := s.role.Open(ctx, f.env)
			if err != nil {
				return err
			}
			if f.parts.Store(parts); parts.Run != nil {
				running.Go(func() { parts.Run(ctx) })
			}
		}
		switch _, err := f.health(); {
		case ctx.Err() != nil:
			return nil
		case err != nil && err.Error() != said:
			said = err.Error()
			f.env.Log.Warn("not ready", "why", err)
		case err == nil && (said != "" || !announced):
			f.env.Log.Info("ready")
			said, announced = "", true
			if err := process.Announce(ready, s.readyFile); err != nil {
				return cli.Usagef("--ready-file: %w", err)
			}
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

// proveKey reports whether the organisation's proved record lists the key, and completes the signer with its id.
func (f *front) proveKey(ctx context.Context) bool {
	by := &f.env.Signer
	self := resolver.Party(f.env.Resolver.Find(ctx, string(by.ID), resolver.Query{RecordOnly: true, Fresh: true}))
	var why error = grant.Errorf(grant.KeyGone, "%s has no sign key in use that is the one of --sign-key", by.ID)
	if self.Unproved != nil {
		why = self.Unproved
	}
	for _, k := range cmp.Or(self.Record, new(registry.Record)).Keys {
		if k.Key == by.Key.Public().Multikey() && k.Has(registry.UseSign) && k.Retired == nil && cmp.Or(by.KeyID, k.ID) == k.ID {
			by.KeyID = k.ID
			return true
		}
	}
	f.waiting.Store(&why)
	return false
}
