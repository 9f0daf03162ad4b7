//go:build e2e

package registry

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// Run TestRulesMatchModel with more random histories than a plain "go test" uses.
func TestRulesMatchModelOnManyRandomHistories(t *testing.T) {
	testkit.SetRapidCaseCount(t, 200)
	t.Run("RulesMatchModel", TestRulesMatchModel)
}
