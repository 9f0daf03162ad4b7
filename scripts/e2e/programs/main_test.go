//go:build e2e

// Package programs checks the programs in scripts/ that people type: the local cluster, and the tools of the benchmarks.
package programs

import (
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }
