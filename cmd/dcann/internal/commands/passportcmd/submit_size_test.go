package passportcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Each file ends in NUL bytes, so the check would fail if it read the whole file as text.
func TestSubmitAcceptsLargeFileOnlyForAccreditations(t *testing.T) {
	for beginning, wantTaken := range map[string]bool{
		`{"v":1,"type":"dcann-decisions","policy":{},"decisions":[`: true,
		`{ "decisions": [`: true,
		`{"customers":[`:   false,
		"\x00\x00\x00":     false,
	} {
		path := filepath.Join(t.TempDir(), "signed.json")
		if err := os.WriteFile(path, []byte(beginning+strings.Repeat("{},\n", maxOperationFile/2)), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(path, 65<<20); err != nil {
			t.Fatal(err)
		}

		if err := checkSubmittedSize(path); (err == nil) != wantTaken {
			t.Errorf("a file that begins with %q: got %v, want taken: %v", beginning, err, wantTaken)
		}
	}
}
