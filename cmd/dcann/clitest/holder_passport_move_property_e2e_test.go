//go:build e2e

package clitest

import (
	"strconv"
	"testing"
)

// TestMovesSurviveRestoresInManyRuns repeats TestMovesSurviveRestores with 12 more random sequences.
func TestMovesSurviveRestoresInManyRuns(t *testing.T) {
	t.Parallel()
	for run := uint64(1); run <= 12; run++ {
		t.Run(strconv.FormatUint(run, 10), func(t *testing.T) { runJourney(t, run) })
	}
}

// This test needs the real clock. In virtual time, a restored leader's first two entries fall into the same millisecond. The new
// log then gets a random timeline number in the future, which resolvers do not compare with the time of a closing.
func TestPassportMoveSurvivesRestoreToMidTransfer(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	j.backUpDuringTransfer("xb")
	j.moveTo("xb")
	j.changeKey()
	j.restoreAndRepair("xa")
}
