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

// A proof bundle is refused whichever byte has a flipped bit. A plain go test tries one of every 16 bytes, and this tries
// all 16.
func TestVerifyRefusesFlippedBitInEveryByte(t *testing.T) {
	t.Parallel()
	flipBits(t, 16)
}
