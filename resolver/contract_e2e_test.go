//go:build e2e

package resolver_test

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

func TestResolverKeepsItsGuaranteesUnderRandomFaults(t *testing.T) {
	checkContract(t, testkit.FaultSeed(), 500)
}
