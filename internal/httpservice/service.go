package httpservice

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// Service combines a locked data directory, a listener with connection limits, and a certificate. Call NewWithDirLock, Listen,
// Serve and Close, in this order.
type Service struct {
	Descriptors int // the process's open file limit

	config      Config
	log         *slog.Logger
	lock        *DirLock
	cert        *ReloadingCertificate // nil without TLS
	connections *LimitedListener      // nil without a listener
	reload      chan struct{}
}

// Config configures a Service.
type Config struct {
	Data string // the directory to lock
	HTTP string // host:port; if empty, the service does not listen

	TLSCert string `setting:"path" help:"PEM certificate for HTTPS; reloaded when it changes"`
	TLSKey  string `setting:"path" help:"PEM private key for --tls-cert"`

	// TrustedProxies are exempt from the per-address connection limit. Loopback clients are exempt too, unless LimitLoopback is
	// set.
	TrustedProxies []netip.Prefix
	LimitLoopback  bool `help:"apply the per-address rate limits to loopback clients too"`

	// Public selects the high limits on connections and concurrent HTTP/2 requests that a node uses. The handler must then bound
	// its own memory. Without Public, the limits are much lower.
	Public bool

	Grace time.Duration `flag:"shutdown-grace" min:"0s" max:"1h" help:"how long to wait for in-flight requests at shutdown"`

	// OnLock is called once the directory is locked. It may be nil.
	OnLock func() error
}

// Validate checks the listen address, and that TLSCert and TLSKey are set together. The error's kind is Invalid.
func (c Config) Validate() error {
	if c.HTTP != "" {
		if _, port, err := net.SplitHostPort(c.HTTP); err != nil {
			return invalid("the setting 'http' is %q: expected host:port", c.HTTP)
		} else if _, err := net.LookupPort("tcp", port); err != nil {
			return invalid("invalid setting http %q: expected a port of 0 to 65535, or a service name such as https", c.HTTP)
		}
	}
	if (c.TLSCert == "") != (c.TLSKey == "") {
		return invalid("tls-cert is %q and tls-key is %q: set both or neither", c.TLSCert, c.TLSKey)
	}
	return nil
}

// NewWithDirLock locks the data directory and returns the Service. The error's kind is Invalid for a bad configuration, and
// Unavailable if another process uses the directory.
func NewWithDirLock(c Config, log *slog.Logger) (*Service, error) {
	descriptors, err := OpenFileLimit()
	if err := cmp.Or(c.Validate(), err); err != nil {
		return nil, err
	}

	lock, err := LockDir(c.Data, log)
	if err != nil {
		return nil, err
	}
	lock.WarnIfLastShutdownUnclean(log)
	if c.OnLock != nil {
		if err := c.OnLock(); err != nil {
			return nil, errors.Join(err, lock.Release())
		}
	}
	return &Service{Descriptors: descriptors, config: c, log: log, lock: lock, reload: make(chan struct{}, 1)}, nil
}

// quietConnections is the connection limit of a low-traffic server, for which Config.Public is false. It bounds the memory used
// by request bodies.
const quietConnections = 1024

// Listen loads the certificate and opens the listener, which keeps at most maxConns connections open. The error's kind is Invalid
// for a bad configuration. It is Unavailable if another process uses the address, or if the certificate and its key do not match.
func (s *Service) Listen(maxConns int) (err error) {
	if !s.config.Public {
		maxConns = min(maxConns, quietConnections)
	}
	if s.config.TLSCert != "" {
		s.cert, err = OpenCertificate(s.config.TLSCert, s.config.TLSKey)
	}
	if s.config.HTTP != "" && err == nil {
		s.connections, err = ListenHTTP(s.config, maxConns)
	}
	return err
}

// URL returns the address of the listener, without a trailing slash, or "" if there is none.
func (s *Service) URL() string {
	if s.connections == nil {
		return ""
	}
	if s.cert != nil {
		return "https://" + s.connections.Addr().String()
	}
	return "http://" + s.connections.Addr().String()
}

func (s *Service) DataDir() string { return s.config.Data }

// Certificate returns the certificate of the listener, or nil without TLS.
func (s *Service) Certificate() *ReloadingCertificate { return s.cert }

// Listener returns the listener, or nil if there is none.
func (s *Service) Listener() *LimitedListener { return s.connections }

// Serve serves requests until ctx is done, and then waits for the running handlers.
func (s *Service) Serve(ctx context.Context, h http.Handler) error {
	server := NewHTTPServer(h, s.log)
	s.connections.ConfigureServer(server)
	if !s.config.Public {
		server.HTTP2.MaxConcurrentStreams = 2
	}

	if s.cert == nil {
		return ServeUntilCancelled(ctx, server, s.connections, s.config.Grace, s.log)
	}

	var following sync.WaitGroup
	defer following.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	following.Go(func() { s.followCertificate(ctx) })
	return ServeUntilCancelled(ctx, server, tls.NewListener(s.connections, s.cert.TLSConfig()), s.config.Grace, s.log)
}

// followCertificate loads the certificate whenever its files have changed, until ctx is done.
func (s *Service) followCertificate(ctx context.Context) {
	var reloads CertReloadLogger
	for tick := time.Tick(CertificateCheckInterval); ; {
		select {
		case <-tick:
		case <-s.reload:
			reloads = CertReloadLogger{} // reset the logger, so that it logs a persistent error again
		case <-ctx.Done():
			return
		}
		s.cert.ReloadAndLog(s.log, &reloads)
	}
}

// TriggerCertificateReload makes Serve check the certificate files immediately.
func (s *Service) TriggerCertificateReload() {
	select {
	case s.reload <- struct{}{}:
	default: // a check is already pending
	}
}

// Close releases the listener and the directory.
func (s *Service) Close() error {
	if s.connections != nil {
		_ = s.connections.Close() // Serve may already have closed the listener
	}
	return s.lock.Release()
}

// NewHTTPServer returns an http.Server with the limits and time-outs of package wire. A handler that reads or
// writes for longer than wire.AnswerTimeout must renew its deadlines. The server logs slow and failed requests.
func NewHTTPServer(handler http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           requestlog.Handler(handler, log),
		MaxHeaderBytes:    wire.MaxHeaderBytes,
		ReadHeaderTimeout: wire.HeaderTimeout,
		ReadTimeout:       wire.AnswerTimeout, // limits the wait for a body that no handler reads
		WriteTimeout:      wire.AnswerTimeout,
		IdleTimeout:       wire.IdleTimeout,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

// Serve runs s on l. It returns nil after a shutdown.
func Serve(s *http.Server, l net.Listener) error {
	if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// ServeUntilCancelled runs s on l until ctx is done. It then gives running requests the grace period to finish, and closes the
// remaining connections. It returns once all handlers have returned.
func ServeUntilCancelled(ctx context.Context, s *http.Server, l net.Listener, shutdownGrace time.Duration, log *slog.Logger) error {
	var running HandlerTracker
	defer running.Shutdown()
	defer s.Close()
	s.Handler = running.Track(s.Handler)

	served := make(chan error)
	go func() { served <- Serve(s, l) }()
	select {
	case err := <-served:
		return err
	case <-ctx.Done():
	}

	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
	defer cancel()
	if err := s.Shutdown(ending); err != nil && shutdownGrace > 0 {
		log.Warn("some requests were cut off at shutdown", "grace", shutdownGrace, "error", err)
	}
	return <-served
}
