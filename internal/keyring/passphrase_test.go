package keyring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// If the passphrase were decoded wrongly, the key would be encrypted with characters that its owner cannot type.
func TestPassphraseFileYieldsFirstLineAsUTF8(t *testing.T) {
	for saved, want := range map[string]string{
		" grün \n":                    " grün ",
		"\ufeffgrün\r\nsecond\r\n":    "grün",
		"grün\rsecond":                "grün",
		"\xff\xfeg\x00\xfc\x00\r\x00": "gü",
		"green\nf\xfcr uns\n":         "green",
		"gr\xfcn\n":                   "!line 1 is not UTF-8: save the file as UTF-8",
		"g\x00r\x00":                  "!zero byte",
		"\r\ngreen":                   "!empty",
	} {
		path := filepath.Join(t.TempDir(), "passphrase")
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}

		got, err := readPassphrase(path)
		if part, refused := strings.CutPrefix(want, "!"); refused {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("%q: got %q, %v, want an error with %q", saved, got, err, part)
			}
		} else if got != want || err != nil {
			t.Errorf("%q: got %q, %v, want %q", saved, got, err, want)
		}
	}
}
