// Package orgserver adds to a server.HTTP what the servers of organisations share: a signing key, the registries that they trust,
// an operator's socket, a private address for monitors, and the file that confirms their domain.
//
// Start reading at [Server.Open]. [Proved] is for a server that can do nothing before its record lists its key.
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

// pathDomain is the file with which a domain confirms its organisations (FORMAT.md).
const pathDomain = "/.well-known/dcann-organisation"

// Server is the server of an organisation. Set its fields, and call Open.
type Server struct {
	*server.HTTP
	Signer     grant.Signer // it has a key id if the settings name one, or under Proved
	Registries *Registries
	Clients    *limit.Clients

	Title   string // what the log calls the organisation, such as provider
	Contact string // an e-mail address for the file of the domain, or ""
	Socket  string // the path of the operator's socket, or ""
	Monitor string // host:port, or ""

	Resolver  *resolver.Resolver          // Proved sets it; it keeps passports in memory
	resolving resolver.Options            // of Resolver
	traffic   *telemetry.TransportMetrics // of Resolver, and of those from NewOutageResolver
}

// Parts are what one application adds. It must set Public, Admin, Run, Checks and Close, and also Describe unless it is Proved.
type Parts struct {
	server.Parts
	Admin http.Handler // for the operator's socket: see package adminrpc
}

// Opener opens the data of an application. The context ends when the server stops.
type Opener func(context.Context, *Server) (*Parts, error)

// Open opens the application, and returns its parts with the organisation's own. Their public address has no metrics: they would
// tell strangers when its customers are active.
func (s *Server) Open(ctx context.Context, open Opener) (*server.Parts, error) {
	if err := s.Registries.open(s.Listener.Data(), s.Metrics, s.Log); err != nil {
		return nil, err
	}
	own, err := s.openWithProbes(ctx, open)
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
	s.Log.Info("listening", "http", s.Listener.URL(), s.Title, string(s.Signer.ID), "version", s.Version)

	parts := own.Parts
	parts.Close = closeAll
	parts.Discreet = true
	parts.AnnouncesLater = true
	parts.Checks = func() readiness.List { return append(s.Registries.checks(own.FaultLevel), own.Checks()...) }
	parts.Jobs = append(parts.Jobs, server.Runs(s.watch))
	if r := s.Registries; r.zone != nil {
		follow := func(ctx context.Context) { r.zone.Run(ctx, r.ZoneRefresh, zonewatch.Reporter(r.zone, s.Log)) }
		parts.Jobs = append(parts.Jobs, server.Runs(follow))
	}

	parts.Front = s.confirmDomain
	if own.Front != nil {
		parts.Front = func(next http.Handler) http.Handler { return own.Front(s.confirmDomain(next)) }
	}
	parts.Describe = func(a *server.Addresses) {
		a.Admin = private.Admin
		a.Monitor = private.Monitor
		own.Describe(a)
	}
	return &parts, nil
}

// watch logs each change of readiness until ctx is done, and announces the server whenever it has become ready.
func (s *Server) watch(ctx context.Context) {
	said := ""
	ready := false
	for pause := 10 * time.Millisecond; timeutil.Sleep(ctx, pause); pause = min(pause*5/4, time.Second) {
		s.Registries.checkCache()
		switch err := s.Checks().Err(); {
		case errors.Is(err, httpservice.ErrStopping): // planned, so no warning
		case err == nil && !ready:
			said = ""
			ready = true
			s.Announce()
		case err != nil && !errors.Is(err, readiness.ErrStarting) && err.Error() != said:
			said = err.Error()
			ready = false
			s.Log.Warn("not ready", "why", err)
		}
	}
}

// confirmDomain answers at pathDomain. It does so while the server is not ready too: accreditation needs the file.
func (s *Server) confirmDomain(next http.Handler) http.Handler {
	text := string(s.Signer.ID)
	if s.Contact != "" {
		text += "\ncontact: " + s.Contact
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == pathDomain && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			server.Text(w, http.StatusOK, text)
			return
		}
		next.ServeHTTP(w, r)
	})
}
