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

func TestEveryHistoryAtEveryLevel(t *testing.T) {
	t.Parallel()
	playHistories(t, 1)
}

func TestAllWaysOfFourMoves(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 1)
}
