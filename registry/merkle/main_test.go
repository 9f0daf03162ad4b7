package merkle

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// TestMain limits each property test to 15 random cases.
func TestMain(m *testing.M) {
	testkit.SetDeterministicRapidFlags(15)
	m.Run()
}
