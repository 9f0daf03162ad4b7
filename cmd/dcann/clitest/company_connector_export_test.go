package clitest

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/shape"
)

// An export that cannot reach a customer's vault names that customer. Repeating the command adds the missing records.
func TestExportCanBeCompletedAfterVaultOutage(t *testing.T) {
	t.Parallel()
	purchase, _ := shape.Find("purchase")
	f := newExportFixture(t, strings.Join(strings.Fields(string(purchase.Example())), " "))
	out := filepath.Join(t.TempDir(), "all.CSV")

	// The vault of the only customer is down.
	f.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	f.expectExport(out, program.ExitUnavailable, string(f.alice)+"  unreachable")

	// With the vault back, the second run finishes the export. A third run must not overwrite the finished export.
	f.vault.SetHandler(f.vault.Gate)
	f.expectExport(out, program.ExitOK, "not read: 0; records added: 1")
	f.expectExport(out, program.ExitUsage, "exists")

	text := string(rogue.Must(os.ReadFile(out)))
	if strings.Count(text, "\n") != 2 || !strings.Contains(text, "\n"+string(f.alice)+",") {
		t.Errorf("the export is %q: expected a header and one row for %s", text, f.alice)
	}
}
