//go:build e2e

package clitest

import (
	"bytes"
	"crypto/rand"
	"os"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// The export uses the production scrypt work factor, so this test takes seconds.
func TestWalletCanBeExportedAndImported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) { testWalletRoundTrip(t, newKeyHolder(t)) })
}

func testWalletRoundTrip(t *testing.T, h keyHolder) {
	large := make([]byte, 1<<20) // above the size limit for a key file
	rand.Read(large)
	for name, content := range map[string][]byte{"passphrase": []byte("correct horse\n"), "wallet/large": large} {
		if err := os.WriteFile(h.file(name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	export := h.file("export")
	sealing := "--passphrase-file=" + h.file("passphrase")
	there := "--wallet=" + h.file("there")

	// An export needs a passphrase, and never overwrites a file.
	h.expectExit(program.ExitUsage, "no terminal to ask for the passphrase", "wallet", "export", export)
	h.mustRun("wallet", "export", sealing, export)
	h.expectExit(program.ExitUsage, "never written over", "wallet", "export", sealing, export)

	// An import needs an empty wallet directory, the passphrase, and a file that is an export.
	h.expectExit(program.ExitUsage, "is not empty", "wallet", "import", sealing, export)
	h.expectExit(program.ExitUsage, "no terminal to ask for the passphrase", "wallet", "import", there, export)
	h.expectExit(program.ExitUsage, "not a wallet export", "wallet", "import", there, h.file("safe"))
	h.mustRun("wallet", "import", there, sealing, export)

	// The new wallet has the fixture's passport with its strand "purchases", and the large file.
	h.expectStdoutMatches(h.id+` +active .* purchases`, "passport", "list", there)
	if copied, err := os.ReadFile(h.file("there/large")); err != nil || !bytes.Equal(copied, large) {
		t.Errorf("the imported file has %d bytes, %v: expected the same %d as were exported", len(copied), err, len(large))
	}
}
