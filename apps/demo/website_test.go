package demo

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWebsiteServesFilesAndProxiesOtherPaths(t *testing.T) {
	www := t.TempDir()
	if err := os.WriteFile(filepath.Join(www, "privacy.txt"), []byte("notice"), 0o600); err != nil {
		t.Fatal(err)
	}
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "app ", r.URL) }))
	defer app.Close()
	site := website(http.Dir(www), &url.URL{Scheme: "http", Host: app.Listener.Addr().String()})

	for target, want := range map[string]string{
		"/privacy.txt":                    "notice",
		"/":                               "app /",
		"/callback?state=1":               "app /callback?state=1",
		"/.well-known/dcann-organisation": "404",
	} {
		w := httptest.NewRecorder()
		site.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
		if !strings.HasPrefix(w.Body.String(), want) {
			t.Errorf("GET %s: got %q, want %q", target, w.Body, want)
		}
	}
}
