//go:build e2e

package merkle

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// This runs the property tests with more random cases than a plain "go test" does.
func TestLogAndMapMatchModelsInManyCases(t *testing.T) {
	testkit.SetRapidCaseCount(t, 100)
	t.Run("MapModel", TestMapMatchesReferenceModel)
	t.Run("LogMatchesReferenceImplementations", TestLogMatchesReferenceImplementations)
}
