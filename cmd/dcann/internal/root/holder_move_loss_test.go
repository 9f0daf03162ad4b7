package root

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/program"
)

// addHolder creates a holder with "shoes" in purchases/2026.json.

// interruptMoveWhileCopying adds a file named z, and starts a move that copies all other files and then fails on z.
func (p *person) interruptMoveWhileCopying(to *testVault) {
	p.upload("purchases/z", "z")
	to.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/z") {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	})
	p.expectExit(program.ExitUnavailable, "add --cancel", "strand", "move", "purchases", "--to", to.id, "--yes")
	to.intercept(nil) // back to normal service
}

// A file is corrupted at the old vault after a move has copied it. Cancelling the move must bring the good copy back.
func TestCancelledMoveRepairsDamagedFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useBlobDirectory(first)
		p, _ := d.addHolder(first)
		p.interruptMoveWhileCopying(second)

		d.tamperWithFiles(root, "shoes", "sh0es")
		p.expectExit(program.ExitRefused, "damaged", "vault", "get", "purchases/2026.json")

		p.mustRun("strand", "move", "purchases", "--cancel", "--yes")
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}
