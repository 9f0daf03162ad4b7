//go:build e2e

package boltlog

import (
	"testing"
)

// This is TestTornTransactionLeavesLogReadable with 200 transactions.
func TestLogSurvivesManyTornTransactions(t *testing.T) {
	t.Parallel()
	failPower(t, 200)
}

// This is TestBitFlipIsDetectedOrHarmless with every byte of the page headers, instead of every fifth.
func TestEveryHeaderBitFlipIsDetectedOrHarmless(t *testing.T) {
	t.Parallel()
	flipBits(t, 1)
}
