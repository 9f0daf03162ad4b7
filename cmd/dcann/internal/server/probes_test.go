package server

import (
	"fmt"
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

func TestProbesRevealNoMoreInJSON(t *testing.T) {
	for _, test := range []struct {
		style style
		err   error
		want  string
	}{
		{brief, nil, `200 {"ready":true}`},
		{brief, ErrStarting, `503 {"ready":false}`},
		{lines, nil, `200 {"ready":true,"warnings":["a, but b"],"role":"gate"}`},
		{oneLine, ErrStarting, `503 {"ready":false,"problem":"is starting","role":"gate"}`},
	} {
		p := probes{style: test.style, health: func() ([]string, error) { return []string{"a, but b"}, test.err }}
		p.server.Role = "gate"

		w := httptest.NewRecorder()
		p.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz?format=json", nil))
		if got := fmt.Sprint(w.Code, " ", w.Body); got != test.want {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
