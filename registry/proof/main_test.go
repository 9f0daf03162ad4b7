package proof

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// TestMain limits each property test to 6 random cases.
func TestMain(m *testing.M) {
	testkit.SetDeterministicRapidFlags(6)
	m.Run()
}
