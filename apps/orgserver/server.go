// Package orgserver extends server.HTTP with the features that all organisations' servers share: a signing key, trusted
// registries, an admin socket, a private monitoring address, and the well-known file that proves domain ownership.
//
// Start reading at [Server.Open]. A server that cannot work until its record lists its signing key uses [OpenAfterKeyIsVerified].
package orgserver

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/telemetry"
)

// pathDomain is the URL path of the file in which a domain lists the organisations that may claim it (FORMAT.md).
const pathDomain = "/.well-known/dcann-organisation"

// Server is an HTTP server that an organisation runs. Set its exported fields, then call Open.
type Server struct {
	*server.HTTP
	Signer     grant.Signer // Signer.KeyID is empty unless the settings or OpenAfterKeyIsVerified provide it
	Registries *TrustedRegistries
	Clients    *limit.ClientIdentifier

	RoleName       string // the name of the log attribute for the organisation's ID, such as "provider"
	Contact        string // the e-mail address to publish at pathDomain, or ""
	AdminSocket    string // the path of the admin socket, or ""
	MonitorAddress string // the monitoring address as host:port, or ""

	// Resolver is set by OpenAfterKeyIsVerified. It caches passports only in memory.
	Resolver  *resolver.Resolver
	resolving resolver.Options            // the options that Resolver was created with
	traffic   *telemetry.TransportMetrics // measures the traffic of Resolver and of each outage-tolerant resolver
}

// AppHooks holds the handlers and hooks that an application adds to a Server. Public, Admin, Run, Checks and Close are required.
// Describe is required too, unless the application uses OpenAfterKeyIsVerified.
type AppHooks struct {
	server.Parts
	Admin http.Handler // serves the admin socket: see package adminrpc
}

// OpenAppFunc opens an application's data, and returns its handlers. The context is cancelled when the server stops.
type OpenAppFunc func(context.Context, *Server) (*AppHooks, error)

// Open opens the application. It returns the application's handlers and hooks, combined with those that every organisation's
// server has. The public address serves no metrics, because metrics would reveal when customers are active.
func (s *Server) Open(ctx context.Context, openApp OpenAppFunc) (*server.Parts, error) {
	if err := s.Registries.open(s.Listener.DataDir(), s.Metrics, s.Log); err != nil {
		return nil, err
	}
	own, err := s.openWithProbes(ctx, openApp)
	if err != nil {
		s.Registries.close()
		return nil, err
	}
	closeAll := func() error {
		defer s.Registries.close()
		return own.Close()
	}
	private, err := s.listenPrivately(own)
	if err != nil {
		return nil, errors.Join(err, closeAll())
	}
	s.Log.Info("listening", "http", s.Listener.URL(), s.RoleName, string(s.Signer.ID), "version", s.Version)

	parts := own.Parts
	parts.Close = closeAll
	parts.HideDetails = true
	parts.AnnouncesLater = true
	parts.Checks = func() readiness.CheckList { return append(s.Registries.checks(own.FaultLevel), own.Checks()...) }
	parts.Jobs = append(parts.Jobs, server.JobThatCannotFail(s.watch))
	if r := s.Registries; r.zone != nil {
		follow := func(ctx context.Context) { r.zone.Run(ctx, r.ZoneRefresh, zonewatch.NewRefreshLogger(r.zone, s.Log)) }
		parts.Jobs = append(parts.Jobs, server.JobThatCannotFail(follow))
	}

	parts.Middleware = s.confirmDomain
	if own.Middleware != nil {
		parts.Middleware = func(next http.Handler) http.Handler { return own.Middleware(s.confirmDomain(next)) }
	}
	parts.Describe = func(a *server.Addresses) {
		a.Admin = private.Admin
		a.Monitor = private.Monitor
		own.Describe(a)
	}
	return &parts, nil
}

// The watch method logs each change in readiness until ctx is done. It calls AnnounceReady each time that the server becomes
// ready.
func (s *Server) watch(ctx context.Context) {
	said := ""
	ready := false
	for pause := 10 * time.Millisecond; timeutil.Sleep(ctx, pause); pause = min(pause*5/4, time.Second) {
		s.Registries.checkCache()
		switch err := s.Checks().Err(); {
		case errors.Is(err, httpservice.ErrStopping): // a planned shutdown needs no warning
		case err == nil && !ready:
			said = ""
			ready = true
			s.AnnounceReady()
		case err != nil && !errors.Is(err, readiness.ErrStarting) && err.Error() != said:
			said = err.Error()
			ready = false
			s.Log.Warn("not ready", "why", err)
		}
	}
}

// confirmDomain is middleware that serves the file at pathDomain. It works even while the server is not ready, because
// accreditation needs the file.
func (s *Server) confirmDomain(next http.Handler) http.Handler {
	text := string(s.Signer.ID)
	if s.Contact != "" {
		text += "\ncontact: " + s.Contact
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == pathDomain && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			server.WriteText(w, http.StatusOK, text)
			return
		}
		next.ServeHTTP(w, r)
	})
}
