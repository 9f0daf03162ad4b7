//go:build e2e

package proof

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// This test checks more random histories than a plain "go test" does.
func TestProofsMatchRegistryOnManyRandomHistories(t *testing.T) {
	testkit.SetRapidCaseCount(t, 60)
	t.Run("VerifyMatchesRegistryOnRandomHistories", TestVerifyMatchesRegistryOnRandomHistories)
}

// A plain "go test" flips a bit in every 16th byte of a bundle. This test covers every byte.
func TestVerifyRefusesFlippedBitInEveryByte(t *testing.T) {
	t.Parallel()
	flipBits(t, 16)
}
