package service

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// Service is a locked data directory, and a listener with its limits and its certificate. Call Open, Serve and
// Close, in this order.
type Service struct {
	config      Config
	log         *slog.Logger
	lock        *DirLock
	cert        *Certificate // nil without TLS
	connections *Connections // nil without a listener
}

// Config has the settings of a Service.
type Config struct {
	Data            string // the directory to lock
	HTTP            string // host:port; without it, the service does not listen
	TLSCert, TLSKey string // PEM files; both or neither

	// TrustedProxies may have any number of connections. So may this machine, unless LimitLoopback is set.
	TrustedProxies []netip.Prefix
	LimitLoopback  bool

	// Public allows as many connections and requests as a node does. The handler must then bound its own
	// memory.
	Public bool

	// Grace is how long the requests under way may take to end at a stop.
	Grace time.Duration

	// Reload makes Serve look at the certificate's files at once. It may be nil.
	Reload <-chan os.Signal
}

// Validate checks the address and the names of the files for TLS. The error's kind is Invalid.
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

// serviceConnections bounds the memory that the bodies of requests take. Only logs and new clients call.
const serviceConnections = 1024

// Open locks the directory and binds the listener. The error's kind is Invalid for a wrong configuration. It is
// Unavailable if another process uses the directory or the address, or if a certificate and its key do not
// belong together.
func Open(c Config, log *slog.Logger) (s *Service, err error) {
	if c.Data == "" {
		return nil, invalid("the setting 'data' is empty: expected the directory for the server's files")
	}
	descriptors, err := CountDescriptors()
	if err := cmp.Or(c.Validate(), err); err != nil {
		return nil, err
	}

	s = &Service{config: c, log: log}
	if s.lock, err = LockDir(c.Data, log); err != nil {
		return nil, err
	}
	s.lock.WarnIfKilled(log)

	if c.TLSCert != "" {
		s.cert, err = OpenCertificate(c.TLSCert, c.TLSKey)
	}
	if c.HTTP != "" && err == nil {
		most := Places(descriptors)
		if !c.Public {
			most = min(most, serviceConnections)
		}
		s.connections, err = ListenHTTP(c, most)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// URL returns the address of the listener, without a trailing slash.
func (s *Service) URL() string {
	if s.cert != nil {
		return "https://" + s.connections.Addr().String()
	}
	return "http://" + s.connections.Addr().String()
}

// Data returns the directory that is locked.
func (s *Service) Data() string { return s.config.Data }

// Certificate returns the certificate of the listener, or nil without TLS.
func (s *Service) Certificate() *Certificate { return s.cert }

// Connections returns the listener, or nil if there is none.
func (s *Service) Connections() *Connections { return s.connections }

// Serve answers requests until ctx is done, and waits for their handlers.
func (s *Service) Serve(ctx context.Context, h http.Handler) error {
	var running Handlers
	defer running.End()

	server := HTTPServer(running.Guard(h), s.log)
	s.connections.Serves(server)
	if !s.config.Public {
		server.HTTP2.MaxConcurrentStreams = 2
	}

	listener := net.Listener(s.connections)
	var reload <-chan time.Time
	if s.cert != nil {
		listener = tls.NewListener(listener, s.cert.TLSConfig())
		reload = time.Tick(CertificateEvery)
	}

	served := make(chan error)
	go func() { served <- Serve(server, listener) }()
	for reloads := new(ReloadLog); ; {
		select {
		case <-reload:
			s.cert.Follow(s.log, reloads)
		case signal := <-s.config.Reload:
			s.log.Info("reloading", "signal", signal.String())
			if s.cert != nil {
				s.cert.Follow(s.log, reloads)
			}
		case err := <-served:
			return errors.Join(err, server.Close())
		case <-ctx.Done():
			grace, cancel := context.WithTimeout(context.Background(), s.config.Grace)
			_ = server.Shutdown(grace)
			cancel()
			_ = server.Close() // callers ask again
			return <-served
		}
	}
}

// Close releases the listener and the directory.
func (s *Service) Close() error {
	if s.connections != nil {
		_ = s.connections.Close() // Serve may have closed it
	}
	return s.lock.Release()
}

// HTTPServer returns an http.Server with the limits and time-outs of package wire. A handler that reads or
// writes for longer than wire.AnswerTimeout must renew its deadlines. The server logs slow and failed requests.
func HTTPServer(handler http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           requestlog.Handler(handler, log),
		MaxHeaderBytes:    wire.MaxHeaderBytes,
		ReadHeaderTimeout: wire.HeaderTimeout,
		ReadTimeout:       wire.AnswerTimeout, // for a body that no handler reads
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
