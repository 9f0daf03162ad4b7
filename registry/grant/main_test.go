package grant_test

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

func TestMain(m *testing.M) {
	testkit.Sample(100)
	m.Run()
}
