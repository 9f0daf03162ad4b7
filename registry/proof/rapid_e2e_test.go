//go:build e2e

package proof

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The first tier plays only the first few of these histories.
func TestVerifyMatchesRegistryLargeSample(t *testing.T) {
	testkit.LargeSample(t, 60)
	t.Run("VerifyMatchesRegistryOnRandomHistories", TestVerifyMatchesRegistryOnRandomHistories)
}

func TestVerifyRefusesFlippedBitInEveryByte(t *testing.T) {
	t.Parallel()
	flipBits(t, 16)
}
