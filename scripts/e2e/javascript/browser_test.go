//go:build e2e

package javascript

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestJavaScriptClientWorksInBrowser runs the scenario of TestJavaScriptClientWorksWithRealRegistry in a real browser, with the browser's
// WebCrypto and fetch, and with cross-origin requests to the registry.
func TestJavaScriptClientWorksInBrowser(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	url, data := e2e.StartDevNode(t)
	key, err := os.ReadFile(filepath.Join(data, "accreditation.pem"))
	if err != nil {
		t.Fatal(err)
	}
	type outcome struct {
		Error string
		Made  struct{ Passports []string }
	}

	outcomes := make(chan outcome, 1)

	// Serve the client's files. The page fetches its settings from this server, and posts its outcome back.
	pages := http.NewServeMux()
	pages.Handle("GET /", http.FileServerFS(os.DirFS("registry/client/js")))
	pages.HandleFunc("GET /test/setting.json", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]string{"address": url, "accreditation": string(key)})
	})

	pages.HandleFunc("POST /test/result", func(_ http.ResponseWriter, r *http.Request) {
		var o outcome
		if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
			o.Error = "the page sent no result: " + err.Error()
		}
		outcomes <- o
	})

	server := httptest.NewServer(pages)
	t.Cleanup(server.Close)

	browser := browse(t, server.URL+"/test/story.html")
	select {
	case o := <-outcomes:
		if o.Error != "" || len(o.Made.Passports) != 2 {
			t.Errorf("the story made %d passports, want 2, and ended with: %s", len(o.Made.Passports), o.Error)
		}
	case <-browser.Done():
		t.Fatal("the browser ended before the story did")
	case <-time.After(e2e.Timeout):
		t.Fatal("the story does not end")
	}
}

// browse opens a page in headless Chromium.
func browse(t *testing.T, page string) *proc.Process {
	t.Helper()
	profile := t.TempDir()
	args := []string{
		"--headless", "--disable-gpu", "--disable-quic", "--disable-dev-shm-usage", "--disable-sync", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--user-data-dir=" + profile,
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // as root, Chromium starts only without its sandbox
	}
	return proc.Start(t, e2e.Command("", []string{"HOME=" + profile}, testkit.ToolPath(t, "chromium"), append(args, page)...))
}
