//go:build e2e

package state

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// This file has the exhaustive versions of tests that check only a sample under a plain "go test".

// Run the two property tests with 60 random histories each.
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

// There are 16 routes: each of the four moves can go to either of the two other countries.
func TestPassportSurvivesFourMovesOnEveryRoute(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 1) // every route
}
