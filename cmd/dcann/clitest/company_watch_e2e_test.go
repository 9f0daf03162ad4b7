//go:build e2e

package clitest

import (
	"math/rand/v2"
	"os"
	"testing"
)

func TestWatchLosesNoChangeAfterSIGKILL(t *testing.T) {
	t.Parallel()
	checkWatchLosesNoChange(t, func(s *watchScene, _ *rand.Rand, meanwhile func()) string {
		watch := startCommand(t, nil, s.args("")...)
		meanwhile()
		watch.SignalAndWait(os.Kill)
		return watch.CapturedOutput()
	})
}
