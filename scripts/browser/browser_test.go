// Package browser_test plays the journeys of test/ in headless Chromium, against the real programs.
package browser_test

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"
)

var journeys = flag.Bool("journeys", false, "play the journeys; they need Node.js and Chromium")

func TestJourneys(t *testing.T) {
	if !*journeys {
		t.Skip("SKIPPED: the journeys in a browser take minutes. .ci/run browser plays them")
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
	node := exec.CommandContext(t.Context(), "node", "--test-reporter=spec", "all.mjs")
	node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) } // so that it ends its servers
	node.WaitDelay = 10 * time.Second
	out, err := node.CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !regexp.MustCompile(`pass [1-9]`).Match(out) {
		t.Fatalf("the journeys have failed: %v", err)
	}
}
