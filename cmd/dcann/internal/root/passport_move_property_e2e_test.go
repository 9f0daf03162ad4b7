//go:build e2e

package root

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
