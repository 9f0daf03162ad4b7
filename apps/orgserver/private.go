package orgserver

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
)

// This file serves the two private listeners: the monitoring address and the admin socket.

// openWithProbes opens the application. Opening can take longer than a startup probe allows, for example when a gate replays its
// revocation journal. Meanwhile, a temporary listener on the monitoring address reports the server as alive but not ready.
func (s *Server) openWithProbes(ctx context.Context, open OpenAppFunc) (*AppHooks, error) {
	var answering sync.WaitGroup
	defer answering.Wait()
	opening, opened := context.WithCancel(ctx)
	defer opened()

	answering.Go(func() {
		if s.MonitorAddress == "" || !timeutil.Sleep(opening, slowOpening) {
			return
		}
		l, err := httpservice.ListenTCP(s.MonitorAddress)
		if err != nil {
			return // listenPrivately will report the same error
		}

		starting := fmt.Errorf("the %s %w", s.Name, readiness.ErrStarting)
		scrape := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requestlog.SkipLogging(w)
			server.WriteText(w, http.StatusServiceUnavailable, starting.Error())
		})
		probes := s.NewProbeHandler(readiness.Operator, nil, scrape)
		probes.Checks = func() readiness.CheckList { return readiness.CheckList{readiness.Fail.NewCheck("serving", starting)} }
		_ = httpservice.ServeUntilCancelled(opening, httpservice.NewHTTPServer(probes, s.Log), l, 0, s.Log) // a failure is not fatal
	})
	return open(ctx, s)
}

// slowOpening is how long openWithProbes waits before it starts the temporary probe listener.
const slowOpening = 250 * time.Millisecond

// listenPrivately binds the admin socket and the monitoring address, and appends a job to own.Jobs to serve each of them. It
// returns the bound addresses, which the server writes to its ready file.
func (s *Server) listenPrivately(own *AppHooks) (bound server.Addresses, err error) {
	metrics := promhttp.HandlerFor(s.Metrics, promhttp.HandlerOpts{MaxRequestsInFlight: 4})
	serve := func(l net.Listener, next http.Handler) *http.Server {
		private := httpservice.NewHTTPServer(httpservice.NoStoreByDefault(s.NewProbeHandler(readiness.Operator, metrics, next)), s.Log)
		own.Jobs = append(own.Jobs, func(ctx context.Context) error { return httpservice.ServeUntilCancelled(ctx, private, l, 0, s.Log) })
		return private
	}

	var socket net.Listener
	if s.AdminSocket != "" {
		bound.Admin = "unix:" + s.AdminSocket
		if socket, err = httpservice.ListenAdmin(bound.Admin); err != nil {
			return bound, err
		}
		httpservice.LogAdminRequests(serve(socket, own.Admin), s.Log)
	}

	if s.MonitorAddress != "" {
		l, err := httpservice.ListenTCP(s.MonitorAddress)
		if err != nil {
			if socket != nil {
				_ = socket.Close() // no request has been served yet
			}
			return bound, httpservice.ClassifyOpenError("monitor "+s.MonitorAddress, err)
		}
		bound.Monitor = "http://" + l.Addr().String()
		serve(l, http.NotFoundHandler())
	}
	return bound, nil
}
