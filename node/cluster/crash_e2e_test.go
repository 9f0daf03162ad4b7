//go:build e2e

package cluster

import "testing"

// This is TestCrashCluster with other seeds and more crashes.
func TestClusterIsLinearizableDespiteManyCrashes(t *testing.T) {
	t.Parallel()
	crashCluster(t, 100, 600)
}
