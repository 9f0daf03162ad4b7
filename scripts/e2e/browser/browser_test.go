//go:build e2e

// Package browser_test runs the user journeys in test/ in headless Chromium, against the real programs.
package browser_test

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

var only = flag.String("journeys", "", "play only the journeys whose names begin with these `texts`, with | between them")

// shortJourneys selects the journeys that run with -short.
const shortJourneys = "a first yes, a sign-in|she says no, then yes|a passkey alone opens the passport"

// TestUserJourneysPassInBrowser runs all.mjs with Node. It also checks how many journeys passed, so that a mistyped filter fails.
func TestUserJourneysPassInBrowser(t *testing.T) {
	_, err := os.Stat("node_modules/playwright-core")
	testkit.FailIfToolMissing(t, "the npm packages of scripts/e2e/browser", err)

	if testing.Short() && *only == "" {
		*only = shortJourneys
	}

	cmd := exec.Command(testkit.ToolPath(t, "node"), "--test-reporter=spec", "all.mjs")
	cmd.Env = append(os.Environ(), "JOURNEY_ONLY="+*only)
	passed := `[1-9]\d*`
	if *only != "" {
		passed = strconv.Itoa(len(strings.Split(*only, "|")))
	}

	r := proc.Run(t, cmd)
	t.Log(r.Stdout, r.Stderr)
	if r.Code != 0 {
		t.Fatalf("the journeys have failed: exit code %d", r.Code)
	}
	if !regexp.MustCompile(`(?m)pass ` + passed + `$`).MatchString(r.Stdout) {
		t.Fatalf("the number of journeys that have passed does not match %s", passed)
	}
}
