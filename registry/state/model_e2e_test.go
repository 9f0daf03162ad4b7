//go:build e2e

package state

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// These are the exhaustive versions of tests of which a plain go test runs only a sample.

func TestModelAndCrashLargeSample(t *testing.T) {
	testkit.LargeSample(t, 60)
	t.Run("StateMatchesModelOnRandomHistories", TestStateMatchesModelOnRandomHistories)
	t.Run("CrashRecoveryReachesSameState", TestCrashRecoveryReachesSameState)
}

func TestEveryHistoryAtEveryLevel(t *testing.T) {
	t.Parallel()
	playHistories(t, 1)
}

func TestFourMovesOnAllRoutes(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 1)
}
