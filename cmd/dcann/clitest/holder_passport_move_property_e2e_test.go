//go:build e2e

package clitest

import (
	"strconv"
	"testing"
)

// TestPassportMovesSurviveManyRandomRegistryRestores repeats TestPassportMovesSurviveRandomRegistryRestores with 12 more random
// sequences.
func TestPassportMovesSurviveManyRandomRegistryRestores(t *testing.T) {
	t.Parallel()
	for run := uint64(1); run <= 12; run++ {
		t.Run(strconv.FormatUint(run, 10), func(t *testing.T) { runJourney(t, run) })
	}
}

// This test needs the real clock. Resolvers compare a new log's timeline number with the time at which the old country closed the
// passport, and the test covers that check. In virtual time, a restored leader's first two entries fall into the same
// millisecond. The new log then gets a random timeline number in the future, and resolvers skip the check.
func TestPassportMoveSurvivesRestoreOfMidTransferBackup(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	j.backUpDuringTransfer("xb")
	j.moveTo("xb")
	j.changeKey()
	j.restoreAndRepair("xa")
}
