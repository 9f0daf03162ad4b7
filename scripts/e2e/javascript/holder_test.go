//go:build e2e

package javascript

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bip39 "github.com/blinklabs-io/go-bip39"
	"rsc.io/qr"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestJavaScriptHolderIsCompatibleWithGoWallet compares the JavaScript client's recovery sheets, QR codes and derived keys with
// those of the Go code. The client then takes over a passport that the CLI created.
func TestJavaScriptHolderIsCompatibleWithGoWallet(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	url, _ := e2e.StartDevNode(t)
	dir := t.TempDir()
	e2e.Run(t, dir, nil, proc.DcannBinaryPath(t), "wallet", "init", "--registry", url, "--wallet", "wallet", "--sheet", "sheet.txt")
	sheet, err := os.ReadFile(filepath.Join(dir, "sheet.txt"))
	if err != nil {
		t.Fatal(err)
	}

	made, _ := json.Marshal(map[string]any{
		"list":   bip39.GetWordList(),
		"sheet":  string(sheet),
		"codes":  qrCodes(t),
		"vector": passkeyVector(t),
	})

	file := filepath.Join(dir, "made.json")
	if err := os.WriteFile(file, made, 0o600); err != nil {
		t.Fatal(err)
	}
	e2e.Run(t, "registry/client/js/test", nil, "node", "holder.mjs", url, file)
}

// qrCodes encodes the shortest and the longest text of each QR version, and returns each code's rows of pixels, keyed by text.
func qrCodes(t *testing.T) map[string][]string {
	codes := map[string][]string{}
	all := strings.Repeat("the quick brown fox, 42; ", 15)
	shortest := 1

	// The numbers are the capacities of the QR versions 1 to 14 at level M, in bytes.
	for _, longest := range []int{14, 26, 42, 62, 84, 106, 122, 152, 180, 213, 251, 287, 331, 362} {
		for _, text := range []string{all[:shortest], all[:longest]} {
			code, err := qr.Encode(text, qr.M)
			if err != nil {
				t.Fatal(err)
			}
			for y := range code.Size {
				row := bytes.Repeat([]byte("0"), code.Size)
				for x := range row {
					if code.Black(x, y) {
						row[x] = '1'
					}
				}
				codes[text] = append(codes[text], string(row))
			}
		}
		shortest = longest + 1
	}
	return codes
}

// passkeyVector computes the test vector of apps/FORMAT.md, "Keys from a passkey", and checks that the document contains it.
func passkeyVector(t *testing.T) map[string]string {
	hash := [32]byte(bytes.Repeat([]byte{0x11}, 32))
	vector := map[string]string{
		"id": string(registry.NewID("xz", registry.OpIDOf(hash))),
		// A passkey's user handle has a version byte, the country, the passport's hash, and 16 more bytes.
		"handle": hex.EncodeToString(slices.Concat([]byte("\x01xz"), hash[:], bytes.Repeat([]byte{0xee}, 16))),
	}

	for _, use := range []string{"rotation", "grant", "auth"} {
		seed, _ := hkdf.Key(sha256.New, bytes.Repeat([]byte{7}, 32), []byte("dcann-wallet-v1"), use, ed25519.SeedSize)
		vector[use] = string(testkit.SeededKey(seed).Public().Multikey())
	}

	format, err := os.ReadFile("apps/FORMAT.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range vector {
		if !bytes.Contains(format, []byte(value)) {
			t.Errorf("FORMAT.md lacks the %s of the vector, %s", name, value)
		}
	}
	return vector
}
