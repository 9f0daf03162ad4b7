//go:build e2e

package cluster

import (
	"testing"
	"time"
)

// This is a longer run of TestClusterToleratesUnhealthyMinority: all variants, a different seed, more combined faults, and a
// longer check that the term is stable.
func TestClusterToleratesUnhealthyMinorityInAllScenarios(t *testing.T) {
	t.Parallel()

	// Add 40 scenarios with two simultaneous faults, and require the Raft term to stay unchanged for 6 s.
	runFaultScenarios(t, faultScenarios(*scenarioSeed+1, 40, 6*time.Second))
}
