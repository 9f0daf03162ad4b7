//go:build e2e && mutants

package cluster

import (
	"strings"
	"testing"
)

// The crash simulation must report a violation when one of the nodes' safety checks is disabled.
func TestCrashClusterFindsSeededBugs(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		bug  bug
	}{
		{"an append that is acknowledged before it is synced", bug{unsynced: true}},
		{"a log that is cut past what is durable", bug{change: func(c *Config) { rewire(c, withoutSnapshotFlush, withoutLogGuard) }}},
		{"reads without a confirmation", bug{change: skipLeaderConfirmation}},
		{"a vote without data", bug{change: skipAdmission}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var total counts

			// A bug shows only under certain faults, so try seeds until a simulation reports a violation.
			for seed := uint64(1); seed <= 500; seed++ {
				if wrong, _ := runSimulation(t, seed, tt.bug, &total); len(wrong) > 0 {
					first, _, _ := strings.Cut(wrong[0].Detail, "\n")
					t.Logf("found with seed %d: %s: %s (%s)", seed, wrong[0].Kind, first, &total)
					return
				}
			}
			t.Errorf("no violation in 500 simulations, want at least one: %s", &total)
		})
	}
}
