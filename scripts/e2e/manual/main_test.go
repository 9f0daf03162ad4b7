//go:build e2e

// Package manual runs the commands in the README and in the pages under docs, and compares their output with the pages' samples.
package manual

import (
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }
