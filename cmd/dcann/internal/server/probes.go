package server

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// ErrStarting is what Parts.Ready returns before it knows more. The runtime does not log it.
var ErrStarting = errors.New("is starting")

// style is how /readyz words its answer. Monitors match these texts, so each address keeps its style.
type style struct {
	reasons bool   // whether it says more than "ok" and "not ready"
	between string // what stands before each warning
}

var (
	// brief is for an organisation's public address. Reasons would tell strangers about its customers.
	brief   = style{}
	lines   = style{reasons: true, between: "\nwarning: "} // an organisation's private addresses
	oneLine = style{reasons: true, between: ", but "}      // the address of any other server
)

// probes answers livez, readyz and metrics, and passes other requests to next. It takes any method: HAProxy checks with
// OPTIONS.
type probes struct {
	style   style
	server  readiness.Server
	below   func() string // the path above the three; nil means /
	health  func() (warnings []string, notReady error)
	metrics http.Handler // nil if this address has none
	next    http.Handler
}

func (p probes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	prefix := "/"
	if p.below != nil {
		prefix = p.below()
	}
	switch name, below := strings.CutPrefix(r.URL.Path, prefix); {
	case !below:
		p.next.ServeHTTP(w, r)
	case name == "livez":
		Text(w, http.StatusOK, "ok")
	case name == "readyz":
		p.ready(w, r)
	case name == "metrics" && p.metrics != nil:
		requestlog.SetRoute(w, wire.PathMetrics)
		p.metrics.ServeHTTP(w, r)
	default:
		p.next.ServeHTTP(w, r)
	}
}

// describe returns what the JSON form of /readyz says about this server.
func (f *openServer) describe() readiness.Server {
	return readiness.Server{Role: f.kind.Name, Version: f.Session.Version}
}

func (p probes) report() readiness.Report {
	warnings, err := p.health()
	switch {
	case !p.style.reasons:
		return readiness.Report{Ready: err == nil}
	case err != nil:
		return readiness.Report{Problem: err.Error(), Server: p.server}
	}
	return readiness.Report{Ready: true, Warnings: warnings, Server: p.server}
}

func (p probes) ready(w http.ResponseWriter, r *http.Request) {
	requestlog.SetRoute(w, wire.PathReady)
	if readiness.Requested(r) {
		p.report().Write(w)
		return
	}

	switch warnings, err := p.health(); {
	case err != nil && p.style.reasons:
		Text(w, http.StatusServiceUnavailable, "not ready: "+err.Error())
	case err != nil:
		Text(w, http.StatusServiceUnavailable, "not ready")
	case p.style.reasons:
		Text(w, http.StatusOK, strings.Join(append([]string{"ok"}, warnings...), p.style.between))
	default:
		Text(w, http.StatusOK, "ok")
	}
}

// Text answers with one line of plain text, which no cache may keep.
func Text(w http.ResponseWriter, status int, line string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	fmt.Fprintln(w, line)
}
