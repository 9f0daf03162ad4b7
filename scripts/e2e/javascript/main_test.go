//go:build e2e

// Package javascript runs the unit tests of the JavaScript client and of the browser wallet, and the client against real servers.
package javascript

import (
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }
