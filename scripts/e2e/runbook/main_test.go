//go:build e2e && linux

// Package runbook runs real nodes as an operator does. It tests the runbook's procedures, an operator's own CA, a stalled disk,
// and the event stream across the loss of a node. It needs root.
//
// A workspace is the operator's laptop. Each of its servers is a network and mount namespace with production's host name, user
// and paths, so the manual's commands run unchanged. The scripts in testdata stand in for ssh, scp, systemctl and apt-get.
// scripts/release checks the real packages and units. Scenarios that run no commands from the manual use package sitetest.
//
// Registry commands run on the registry-only build (build tag "registry"). Only the applications use the full build.
package runbook

import (
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) {
	proc.ReexecInNamespaces()
	syscall.Umask(0o022) // so that the user "dcann" can read the files that root writes
	e2e.Main(m)
}
