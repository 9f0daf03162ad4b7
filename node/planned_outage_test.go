package node

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
)

func TestExpectedUnavailabilityIsLoggedAtInfoLevel(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		n := &Node{log: slog.New(slog.NewTextHandler(&log, nil))}
		handler := requestlog.Handler(n.markPlannedOutages(n.publicHandler()), n.log)
		expect := func(when, level string) {
			t.Helper()
			log.Reset()
			handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/v1/registry", nil))
			if !strings.Contains(log.String(), "level="+level+` msg="request not answered"`) {
				t.Errorf("%s: got %q, want a line at %s", when, &log, level)
			}
		}

		expect("at the start", "INFO")
		time.Sleep(startGrace)
		expect("when the start takes long", "WARN")
		n.drain.Run(t.Context(), 0, n.log)
		expect("at the stop", "INFO")
	})
}
