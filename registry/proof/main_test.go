package proof

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

func TestMain(m *testing.M) {
	testkit.Sample(6)
	m.Run()
}
