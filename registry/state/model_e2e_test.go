//go:build e2e

package state

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The first tier plays only the first few of these histories.
func TestHistoriesAtLength(t *testing.T) {
	testkit.LargeSample(t, 60)
	t.Run("RandomHistories", TestRandomHistories)
	t.Run("Crash", TestCrash)
}
