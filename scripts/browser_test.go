package scripts_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestJavaScriptClientInABrowser runs the story of TestJavaScriptClient in a real browser: with its WebCrypto
// and its fetch, from a page of another origin than the registry's.
func TestJavaScriptClientInABrowser(t *testing.T) {
	t.Parallel()
	browser := findBrowser(t)
	url, data := startNode(t)
	key, err := os.ReadFile(filepath.Join(data, "accreditation.pem"))
	if err != nil {
		t.Fatal(err)
	}
	type outcome struct {
		Error string
		Made  struct{ Passports []string }
	}
	outcomes := make(chan outcome, 1)
	pages := http.NewServeMux()
	pages.Handle("GET /", http.FileServerFS(os.DirFS("../registry/client/js")))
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

	ended := browse(t, browser, server.URL+"/test/story.html")
	select {
	case o := <-outcomes:
		if o.Error != "" || len(o.Made.Passports) != 2 {
			t.Errorf("the story made %d passports, expected 2, and ended with: %s", len(o.Made.Passports), o.Error)
		}
	case log := <-ended:
		t.Fatalf("the browser ended before the story did:\n%s", log)
	case <-time.After(operatorsPatience):
		t.Fatal("the story does not end")
	}
}

// findBrowser returns the path of Chromium or Chrome, or skips the test. In CI, a missing browser is a
// failure.
func findBrowser(t *testing.T) string {
	t.Helper()
	names := []string{"chromium", "chromium-browser", "google-chrome"}
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	if os.Getenv("CI") == "true" {
		t.Fatalf("this is CI, and it has none of %s", strings.Join(names, ", "))
	}
	t.Skipf("SKIPPED: the JavaScript client was NOT tried in a browser: there is none of %s", strings.Join(names, ", "))
	return ""
}

// browse opens a page in a browser without a window. The browser ends with the test. If it ends earlier,
// ended gets what it printed.
func browse(t *testing.T, browser, page string) (ended <-chan string) {
	t.Helper()
	profile := t.TempDir()
	args := []string{
		"--headless", "--disable-gpu", "--disable-quic", "--disable-dev-shm-usage", "--disable-sync", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--user-data-dir=" + profile,
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // Chromium does not start as root with its sandbox
	}
	cmd := exec.Command(browser, append(args, page)...)
	cmd.Env = append(os.Environ(), "HOME="+profile)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a browser is many processes, which end together
	log, gone := make(chan string, 1), make(chan struct{})
	output := new(strings.Builder)
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(gone)
		_ = cmd.Wait()
		log <- output.String()
	}()
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		<-gone
	})
	return log
}
