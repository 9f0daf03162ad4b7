//go:build e2e

package state

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// This file has the exhaustive versions of tests that check only a sample under a plain "go test".

// The two property tests also pass with 60 random histories each.
func TestStateIsCorrectAfterManyRandomHistories(t *testing.T) {
	testkit.SetRapidCaseCount(t, 60)
	t.Run("StateMatchesModelOnRandomHistories", TestStateMatchesModelOnRandomHistories)
	t.Run("CrashRecoveryReachesSameState", TestCrashRecoveryReachesSameState)
}

// Every history in registry/testdata produces its recorded results at each cluster version that supports it.
func TestSampleHistoriesPassAtEveryClusterVersion(t *testing.T) {
	t.Parallel()
	playHistories(t, 1) // every history
}

// A passport survives four moves among three countries, on each of the 16 possible routes.
func TestPassportSurvivesFourMovesOnEveryRoute(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 1) // every route
}
