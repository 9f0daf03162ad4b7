package grant_test

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// TestMain limits each property test to 100 random cases.
func TestMain(m *testing.M) {
	testkit.SetDeterministicRapidFlags(100)
	m.Run()
}
