//go:build e2e

// Package browser_test plays the journeys of test/ in headless Chromium, against the real programs.
package browser_test

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

func TestJourneys(t *testing.T) {
	_, err := os.Stat("node_modules/playwright-core")
	testkit.Need(t, "the npm packages of internal/e2e/browser", err)
	r := proc.Run(t, exec.Command(testkit.Tool(t, "node"), "--test-reporter=spec", "all.mjs"))
	t.Log(r.Stdout, r.Stderr)
	if r.Code != 0 || !regexp.MustCompile(`pass [1-9]`).MatchString(r.Stdout) {
		t.Fatalf("the journeys have failed: exit code %d", r.Code)
	}
}
