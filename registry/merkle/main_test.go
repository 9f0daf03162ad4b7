package merkle

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

func TestMain(m *testing.M) {
	testkit.Sample(15)
	m.Run()
}
