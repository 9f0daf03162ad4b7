package registry

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

func TestMain(m *testing.M) {
	testkit.Sample(25)
	m.Run()
}
