//go:build e2e

package clitest

import (
	"strconv"
	"testing"
)

// TestPassportMovesSurviveManyRandomRegistryRestores repeats TestPassportMovesSurviveRandomRegistryRestores with 12 more random sequences.
func TestPassportMovesSurviveManyRandomRegistryRestores(t *testing.T) {
	t.Parallel()
	for run := uint64(1); run <= 12; run++ {
		t.Run(strconv.FormatUint(run, 10), func(t *testing.T) { runJourney(t, run) })
	}
}

// This test needs the real clock. In virtual time, a restored leader's first two entries fall into the same millisecond, so the
// new log gets a random timeline number in the future. Resolvers would then skip the check under test, which compares the
// timeline number with the time of the passport's closing.
func TestPassportMoveSurvivesRestoreOfMidTransferBackup(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	j.backUpDuringTransfer("xb")
	j.moveTo("xb")
	j.changeKey()
	j.restoreAndRepair("xa")
}
