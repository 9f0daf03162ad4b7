//go:build e2e && linux

// Package runbook runs real nodes as an operator does: the runbook's procedures, an own certificate authority, a stalled disk,
// and events across the loss of a node. It needs root.
//
// A workspace is the operator's laptop. Each of its servers is a network and mount namespace with the host name, the user and the
// paths of production, so the pages' commands run as they stand. The scripts in testdata stand in for ssh, scp, systemctl and
// apt-get. scripts/release checks the real packages and units. The scenarios that type no page's commands use package sitetest.
//
// All that the registry does runs on its own build, with the tag registry. Only the applications use the whole program.
package runbook

import (
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) {
	proc.Isolate()
	syscall.Umask(0o022) // the user dcann reads files that root writes
	e2e.Main(m)
}
