//go:build e2e

package clitest

import (
	"strconv"
	"testing"
)

// TestMovesSurviveRestoresInManyRuns has further runs of TestMovesSurviveRestores.
func TestMovesSurviveRestoresInManyRuns(t *testing.T) {
	t.Parallel()
	for run := uint64(1); run <= 12; run++ {
		t.Run(strconv.FormatUint(run, 10), func(t *testing.T) { runJourney(t, run) })
	}
}

// This journey needs the real clock. In virtual time a restored leader's first two entries fall into one millisecond. The new
// log then gets a random epoch in the future, and resolvers do not compare that with the time of a closing.
func TestMoveSurvivesRestoreThatLosesItsClosing(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	j.backUpDuringTransfer("xb")
	j.moveTo("xb")
	j.changeKey()
	j.restoreAndRepair("xa")
}
