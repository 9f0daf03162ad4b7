package gatecmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/resolver/gate"
)

// NewCommand returns dcann gate, with the provider's commands below it.
func NewCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "gate --provider DID --sign-key FILE --data DIR (--trust FILE | --zone URL --zone-root FILE)",
		Short: "run a vault that lets through exactly what its customers have granted",
		Long: `Runs a provider's gate until it is interrupted. Holders keep their files and grants there, and
companies read what a grant allows. The gate answers below the first endpoint in the provider's
record. It proves every passport and company itself.

Alone, the gate is a whole vault with all its data under --data. With --upstream it guards a vault
that exists. Several gates of one provider share --store, and --bucket or --upstream.

Settings come from flags, then from DCANN_* variables, then from the YAML file of --config.
SIGTERM and SIGINT stop the gate in good order; the same signal again ends it at once.`,
		Example: `  dcann gate --provider did:dcann:fr:b… --sign-key sign.pem --data ./vault --trust trust.txt
  dcann gate --config /etc/dcann/gate.yaml`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				return cli.OnlyHolds(c, args)
			}
			return nil
		},
	}
	s := newSettings(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		lines := process.QueueLog(a)
		if err := s.read(a); err != nil {
			return err
		}
		if err := s.check(); err != nil {
			return err
		}
		log, err := s.Logger(lines)
		if err != nil {
			return err
		}
		slog.SetDefault(log) // some libraries use it, and would block on stderr
		return cli.ConfigError(s.run(c.Context(), a, log))
	}
	c.AddCommand(newInviteCommand(a), newPlaceCommand(a), newBlockCommand(a, true), newBlockCommand(a, false),
		newFileCommand(a), newBackupCommand(a), newRestoreCommand(a), newUnitCommand(a))
	return c
}

// Readiness is the content of a gate's ready file.
type Readiness struct {
	HTTP    string `json:"http"`   // URL of the listener
	Issuer  string `json:"issuer"` // URL in the provider's record
	Admin   string `json:"admin,omitzero"`
	Monitor string `json:"monitor,omitzero"` // URL
}

// server is an open gate with its listeners.
type server struct {
	log        *slog.Logger
	service    *service.Service
	registries *process.Registries
	monitor    *monitor
	gate       *gate.Gate
	private    map[net.Listener]http.Handler // the operator's socket, and the address of --monitor
	readiness  Readiness
	closers    []func() error
}

// run runs a gate until ctx is done.
func (s *settings) run(ctx context.Context, a *cli.Session, log *slog.Logger) (err error) {
	signal.Ignore(syscall.SIGHUP) // operators send it after a new certificate, which the gate notices by itself
	manager, err := process.NewNotifier(a)
	if err != nil {
		return cli.Usage(err)
	}
	defer manager.Close()
	v := &server{log: log, private: map[net.Listener]http.Handler{}}
	defer func() { err = errors.Join(err, v.close()) }()
	switch err := v.open(ctx, a, s); {
	case err != nil && ctx.Err() != nil:
		return nil // stopped before it was open
	case err != nil:
		return err
	}
	log.Info("listening", "http", v.readiness.HTTP, "provider", s.provider)
	manager.Send("READY=1\nSTATUS=answering at " + v.readiness.HTTP)
	defer context.AfterFunc(ctx, func() { manager.Send("STOPPING=1") })()
	return v.serve(ctx, s.readyFile, manager)
}

// open opens all parts. After an error, close closes those that are open.
func (v *server) open(ctx context.Context, a *cli.Session, s *settings) error {
	config, err := s.gateConfig(a)
	if err != nil {
		return err
	}
	s.service.Public = true
	if v.service, err = service.Open(s.service, v.log); err != nil {
		return err
	}
	v.closers = append(v.closers, v.service.Close)
	if err := errors.Join(process.Unannounce(s.readyFile), process.TryAnnounce(s.readyFile)); err != nil {
		return readyFileError(err)
	}
	v.closers = append(v.closers, func() error { return process.Unannounce(s.readyFile) })
	data := s.service.Data
	v.monitor = newMonitor(a, v.service)
	if v.registries, err = s.registries.Open(a, data, v.monitor.metrics); err != nil {
		return err
	}
	v.closers = append(v.closers, func() error { v.registries.Close(); return nil })
	stores, err := s.stores.open(ctx, data)
	if err != nil {
		return err
	}
	v.closers = append(v.closers, stores.close)
	if s.stores.store != "" && s.stores.bucket == "" && s.stores.upstream == "" {
		v.log.Warn("the files are under --data, so no second gate may use --store: give several gates --bucket or --upstream")
	}
	config.Rows, config.Blobs, config.Upstream = stores.rows, stores.blobs, stores.upstream
	config.Trust, config.Resolver = v.registries.Trust, v.registries.Options
	config.Log, config.OnAnswer = v.log, v.monitor.count
	config.HasRoom = func() bool {
		free, err := files.Free(data)
		return err != nil || free >= s.minFree
	}
	if v.gate, err = gate.New(ctx, config); err != nil {
		return err
	}
	v.closers = append(v.closers, v.gate.Close)
	return v.listen(s)
}

// readyFileError is a usage error, unless the disk is full.
func readyFileError(err error) error {
	if err = fmt.Errorf("--ready-file: %w", err); errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return cli.Usage(err)
}

// listen binds the listeners that are not public.
func (v *server) listen(s *settings) error {
	v.readiness.HTTP = v.service.URL()
	if path := s.socket(); path != "" {
		l, err := service.ListenAdmin("unix:" + path)
		if err != nil {
			return err
		}
		v.private[l], v.readiness.Admin = adminHandler(v.gate, v.monitor.handler()), "unix:"+path
	}
	if s.monitor != "" {
		l, err := net.Listen("tcp", s.monitor)
		if err != nil {
			return service.Unopened("monitor "+s.monitor, err)
		}
		v.private[l], v.readiness.Monitor = v.monitor.handler(), "http://"+l.Addr().String()
	}
	return nil
}

// close closes the parts in the opposite order. So the lock of the directory is released last.
func (v *server) close() (err error) {
	for l := range v.private {
		_ = l.Close() // serve may have closed it
	}
	for i := len(v.closers) - 1; i >= 0; i-- {
		err = errors.Join(err, v.closers[i]())
	}
	return err
}

// serve answers at all listeners until ctx is done or one of them fails, and waits for the handlers.
func (v *server) serve(parent context.Context, readyFile string, manager *process.Notifier) error {
	ctx, stop := context.WithCancelCause(parent)
	defer stop(nil)
	var work sync.WaitGroup
	work.Go(func() { stop(v.service.Serve(ctx, v.monitor.public(v.gate))) })
	for l, handler := range v.private {
		work.Go(func() { stop(v.servePrivate(ctx, l, handler)) })
	}
	work.Go(func() { stop(v.watch(ctx, readyFile)) })
	work.Go(func() { v.registries.Follow(ctx, v.log) })
	work.Go(func() { manager.Live(ctx, func(context.Context) error { return v.monitor.stuck() }) })
	<-ctx.Done()
	v.log.Info("stopping")
	work.Wait()
	if parent.Err() != nil {
		return nil
	}
	return context.Cause(ctx)
}

// servePrivate answers at l until ctx is done. It then cuts off the calls under way, and waits for their handlers.
func (v *server) servePrivate(ctx context.Context, l net.Listener, handler http.Handler) error {
	var running service.Handlers
	defer running.End()
	s := service.HTTPServer(running.Guard(handler), v.log)
	if l.Addr().Network() == "unix" { // the other one is for monitors
		service.LogCalls(s, v.log)
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	return service.Serve(s, l)
}

// watch looks at the gate until ctx is done. It writes the ready file when the gate is ready for the first time.
func (v *server) watch(ctx context.Context, readyFile string) error {
	for announced := false; ; {
		v.monitor.look(ctx, v.gate, v.registries.Warning(), v.log)
		if !announced && v.monitor.notReady() == nil {
			announced, v.readiness.Issuer = true, v.gate.Issuer()
			if err := process.Announce(v.readiness, readyFile); err != nil {
				return readyFileError(err) // nobody would learn that the gate is ready
			}
		}
		select {
		case <-time.After(readyEvery):
		case <-ctx.Done():
			return nil
		}
	}
}
