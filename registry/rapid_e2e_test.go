//go:build e2e

package registry

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The first tier plays only the first few of these histories.
func TestRulesMatchModelLargeSample(t *testing.T) {
	testkit.LargeSample(t, 200)
	t.Run("RulesMatchModel", TestRulesMatchModel)
}
