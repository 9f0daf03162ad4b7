package readiness

import (
	"net/http"
	"strings"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// ProbeHandler serves /livez, /readyz and /metrics, and passes other requests to Next. It accepts any method, because HAProxy's
// health checks use OPTIONS.
type ProbeHandler struct {
	Checks     func() CheckList
	Audience   Audience
	Server     ServerInfo
	PathPrefix func() string // returns the endpoints' path prefix, with a trailing slash; nil means "/"
	Metrics    http.Handler  // nil if this listener serves no metrics
	Next       http.Handler
}

func (p ProbeHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	prefix := "/"
	if p.PathPrefix != nil {
		prefix = p.PathPrefix()
	}
	switch name, below := strings.CutPrefix(r.URL.Path, prefix); {
	case below && name == "livez":
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = w.Write([]byte("ok\n")) // an error means that the client has disconnected
	case below && name == "readyz":
		requestlog.SetRoute(w, wire.PathReady)
		p.Checks().Report(p.Server).Write(w, r, p.Audience)
	case below && name == "metrics" && p.Metrics != nil:
		requestlog.SetRoute(w, wire.PathMetrics)
		p.Metrics.ServeHTTP(w, r)
	default:
		p.Next.ServeHTTP(w, r)
	}
}
