package node

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/node/api"
)

// Service serves a handler of your own the way a node serves its API: with a locked data directory, and a listener
// with a node's limits and certificate handling. Call OpenService, Serve and Close, in this order.
type Service struct{ service *service.Service }

// ServiceConfig has the settings of a Service, which mean the same as in Config. Without HTTP, it does not
// listen.
type ServiceConfig struct {
	Data, HTTP, TLSCert, TLSKey string

	// Public allows as many connections and requests as a node does. The handler must then bound its own
	// memory.
	Public bool
}

// OpenService locks the directory and binds the listener. The errors are those of Open.
func OpenService(c ServiceConfig, log *slog.Logger) (s *Service, err error) {
	config := service.Config{Data: c.Data, HTTP: c.HTTP, TLSCert: c.TLSCert, TLSKey: c.TLSKey, Public: c.Public}
	if c.Public {
		config.Grace = api.DefaultDeadline
	}
	opened, err := service.Open(config, log)
	if err != nil {
		return nil, err
	}
	return &Service{opened}, nil
}

// URL returns the address of the listener, without a trailing slash.
func (s *Service) URL() string { return s.service.URL() }

// Serve answers requests until ctx is done, and waits for their handlers.
func (s *Service) Serve(ctx context.Context, h http.Handler) error { return s.service.Serve(ctx, h) }

// Close releases the listener and the directory.
func (s *Service) Close() error { return s.service.Close() }
