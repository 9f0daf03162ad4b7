//go:build e2e

package proof

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The first tier plays only the first few of these histories.
func TestHistoriesAtLength(t *testing.T) {
	testkit.LargeSample(t, 60)
	t.Run("WhatARegistryAccepts", TestWhatARegistryAccepts)
}

func TestAFlippedBitInEveryByte(t *testing.T) {
	t.Parallel()
	flipBits(t, 16)
}
