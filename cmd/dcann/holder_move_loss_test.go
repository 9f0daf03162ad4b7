package main

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// interruptMoveWhileCopying runs a move that copies all files but one named z, and fails at that.
func (p *person) interruptMoveWhileCopying(to *testVault) {
	p.upload("purchases/z", "z")
	to.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/z") {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	})
	p.expectExit(cli.ExitUnavailable, "add --cancel", "strand", "move", "purchases", "--to", to.id, "--yes")
	to.intercept(nil)
}

func TestCancelledMoveRepairsDamagedFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newDeployment(t)
		first, second := m.addVault("First Vault"), m.addVault("Second Vault")
		root := m.useBlobDirectory(first)
		p, _ := m.addHolder(first)
		p.interruptMoveWhileCopying(second)
		m.tamperWithFiles(root, "shoes", "sh0es")
		p.expectExit(cli.ExitRefused, "damaged", "vault", "get", "purchases/2026.json")
		p.mustRun("strand", "move", "purchases", "--cancel", "--yes")
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}
