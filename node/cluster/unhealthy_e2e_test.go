//go:build e2e

package cluster

import (
	"testing"
	"time"
)

// TestClusterToleratesUnhealthyMinority with every history, another seed, more mixes, and a longer rest.
func TestClusterToleratesUnhealthyMinorityAtLength(t *testing.T) {
	t.Parallel()
	runFaultScenarios(t, faultScenarios(*scenarioSeed+1, 40, 6*time.Second))
}
