//go:build e2e

// Package manual types the commands of the README and of the pages under docs, and compares their output with the samples.
package manual

import (
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }
