//go:build e2e

package boltlog

import (
	"testing"
)

func TestManyPowerFailures(t *testing.T) {
	t.Parallel()
	failPower(t, 200)
}

func TestBitFlipInEveryPageHeaderByte(t *testing.T) {
	t.Parallel()
	flipBits(t, 1)
}
