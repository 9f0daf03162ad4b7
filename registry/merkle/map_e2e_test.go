//go:build e2e

package merkle

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// This runs the property tests with more random cases than a plain go test does.
func TestTreesLargeSample(t *testing.T) {
	testkit.LargeSample(t, 100)
	t.Run("MapModel", TestMapModel)
	t.Run("LogMatchesReferenceImplementations", TestLogMatchesReferenceImplementations)
}
