package registry

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// TestMain limits each property test to 25 random cases.
func TestMain(m *testing.M) {
	testkit.SetDeterministicRapidFlags(25)
	m.Run()
}
