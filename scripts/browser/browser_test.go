// Package browser_test plays the journeys of test/ in headless Chromium, against the real programs.
package browser_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"
)

func TestJourneys(t *testing.T) {
	if os.Getenv("CI") != "true" {
		t.Skip("SKIPPED: the journeys in a browser take minutes. Run npm ci in scripts/browser, and set CI=true")
	}
	if _, err := os.Stat("node_modules/playwright-core"); err != nil {
		t.Fatal("run npm ci in scripts/browser")
	}
	if !slices.ContainsFunc([]string{"chromium", "chromium-browser", "google-chrome"}, func(name string) bool {
		_, err := exec.LookPath(name)
		return err == nil
	}) {
		t.Fatal("put chromium or google-chrome on PATH")
	}
	dependOnSources(t)
	node := exec.CommandContext(t.Context(), "node", "--test-reporter=spec", "all.mjs")
	node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) } // so that it ends its servers
	node.WaitDelay = 10 * time.Second
	out, err := node.CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !regexp.MustCompile(`pass [1-9]`).Match(out) {
		t.Fatalf("the journeys have failed: %v", err)
	}
}

// dependOnSources looks at each file of the repository. Otherwise go test would keep a result after the page or a
// program has changed: it does not see what other processes read.
func dependOnSources(t *testing.T) {
	t.Helper()
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == ".git" || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		_, _ = os.Lstat(path) // another test may have removed it
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
