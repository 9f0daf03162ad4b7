package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/dcann/dcann/node/api"
)

// Service is the frame of a witness, an auditor or a resolver: a locked data directory, and a listener with
// the limits and the certificate of a node's. Call OpenService, Serve and Close, in this order.
type Service struct {
	log         *slog.Logger
	public      bool
	lock        *dirLock
	cert        *certificate // nil without TLS
	connections *connections // nil without a listener
}

// ServiceConfig has the settings of a Service, which mean the same as in Config. Without HTTP, it does not
// listen.
type ServiceConfig struct {
	Data, HTTP, TLSCert, TLSKey string

	// Public allows as many connections and requests as a node does. The handler must then bound its own
	// memory.
	Public bool
}

// serviceConnections bounds the memory that the bodies of requests take. Only logs and new clients call.
const serviceConnections = 1024

// OpenService locks the directory and binds the listener. The errors are those of Open.
func OpenService(c ServiceConfig, log *slog.Logger) (s *Service, err error) {
	config := Config{Data: c.Data, HTTP: c.HTTP, TLSCert: c.TLSCert, TLSKey: c.TLSKey, Admin: AdminOff}
	limit, err := countDescriptors()
	if err = cmp.Or(config.Validate(), err); err != nil {
		return nil, err
	}
	s = &Service{log: log, public: c.Public}
	if s.lock, err = lockDir(c.Data, log); err != nil {
		return nil, err
	}
	if c.TLSCert != "" {
		s.cert, err = openCertificate(c.TLSCert, c.TLSKey)
	}
	if c.HTTP != "" && err == nil {
		most := limit.public()
		if !c.Public {
			most = min(most, serviceConnections)
		}
		s.connections, err = listenHTTP(config, most)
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

// Serve answers requests until ctx is done, and waits for their handlers.
func (s *Service) Serve(ctx context.Context, h http.Handler) error {
	var running handlers
	defer running.end()
	server := api.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		running.run(func() { h.ServeHTTP(w, r) })
	}), s.log)
	s.connections.serves(server)
	if !s.public {
		server.HTTP2.MaxConcurrentStreams = 2
	}
	listener, reload := net.Listener(s.connections), (<-chan time.Time)(nil)
	if s.cert != nil {
		listener, reload = tls.NewListener(listener, s.cert.config()), time.Tick(2*time.Second)
	}
	served := make(chan error)
	go func() { served <- serve(server, listener) }()
	for reloads := new(reloadLog); ; {
		select {
		case <-reload:
			changed, err := s.cert.reload()
			reloads.add(s.log, "certificate", changed, err, "file", s.cert.certFile)
		case err := <-served:
			return errors.Join(err, server.Close())
		case <-ctx.Done():
			if s.public { // requests under way get their answers
				grace, cancel := context.WithTimeout(context.Background(), api.DefaultDeadline)
				_ = server.Shutdown(grace)
				cancel()
			}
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
	return s.lock.release()
}
