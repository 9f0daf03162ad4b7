package main

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// copiesOnly runs a move that copies all files but one named z, and fails at that.
func (p *person) copiesOnly(to *testVault) {
	p.put("purchases/z", "z")
	to.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/z") {
			silent(w, r, pass)
			return
		}
		pass.ServeHTTP(w, r)
	})
	p.fails(cli.ExitUnavailable, "add --cancel", "strand", "move", "purchases", "--to", to.id, "--yes")
	to.disturb(nil)
}

func TestCancelledMoveRepairsDamagedFile(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		root := m.withBlobsInFolder(first)
		p, _ := m.alice(first)
		p.copiesOnly(second)
		m.change(root, "shoes", "sh0es")
		p.fails(cli.ExitRefused, "damaged", "vault", "get", "purchases/2026.json")
		p.must("strand", "move", "purchases", "--cancel", "--yes")
		p.prints("shoes", "vault", "get", "purchases/2026.json")
	})
}
