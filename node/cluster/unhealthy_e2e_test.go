//go:build e2e

package cluster

import (
	"testing"
	"time"
)

// TestASickNodeStopsOnlyItself with every history, another seed, more mixes, and a longer rest.
func TestASickNodeStopsOnlyItselfAtLength(t *testing.T) {
	t.Parallel()
	playSick(t, sickHistories(*sickSeed+1, 40, 6*time.Second))
}
