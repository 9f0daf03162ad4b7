//go:build e2e

// Package interop runs third-party libraries against real servers. Their JavaScript and Python drivers are in scripts/interop.
package interop

import (
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }
