package server

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// The probes must answer more than GET: HAProxy checks with OPTIONS by default.
func TestProbesTakeAnyMethod(t *testing.T) {
	p := probes{health: func() ([]string, error) { return nil, nil }, next: http.NotFoundHandler()}
	for _, path := range []string{"/livez", "/readyz"} {
		w := httptest.NewRecorder()
		p.ServeHTTP(w, httptest.NewRequest(http.MethodOptions, path, nil))
		if w.Code != http.StatusOK {
			t.Errorf("OPTIONS %s: status %d: expected 200", path, w.Code)
		}
	}
}
