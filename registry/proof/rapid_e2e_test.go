//go:build e2e

package proof

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// This runs the property test with more random histories than a plain go test does.
func TestVerifyMatchesRegistryLargeSample(t *testing.T) {
	testkit.LargeSample(t, 60)
	t.Run("VerifyMatchesRegistryOnRandomHistories", TestVerifyMatchesRegistryOnRandomHistories)
}

func TestVerifyRefusesFlippedBitInEveryByte(t *testing.T) {
	t.Parallel()
	flipBits(t, 16)
}
