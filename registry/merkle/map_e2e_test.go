//go:build e2e

package merkle

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The first tier plays only the first few of these histories.
func TestTreesLargeSample(t *testing.T) {
	testkit.LargeSample(t, 100)
	t.Run("MapModel", TestMapModel)
	t.Run("LogMatchesReferenceImplementations", TestLogMatchesReferenceImplementations)
}
