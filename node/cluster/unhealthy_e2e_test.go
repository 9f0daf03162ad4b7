//go:build e2e

package cluster

import (
	"testing"
	"time"
)

// This is TestClusterToleratesUnhealthyMinority with every scenario, another seed, more mixed faults, and a longer stable
// term.
func TestClusterToleratesUnhealthyMinorityAtLength(t *testing.T) {
	t.Parallel()

	// There are 40 scenarios with two faults at once, and the Raft term must stay the same for 6 s.
	runFaultScenarios(t, faultScenarios(*scenarioSeed+1, 40, 6*time.Second))
}
