//go:build e2e

// Package runbook runs real nodes as an operator does: the runbook's procedures, an own certificate authority, a stalled disk,
// and events across the loss of a node.
package runbook

import (
	"testing"

	"github.com/dcann/dcann/internal/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }
