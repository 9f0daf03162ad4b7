package program

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"
)

// The existing files are in the format that 0.20.0 wrote.
func TestOutputMayOverwriteOnlyEarlierOutputOfSameKind(t *testing.T) {
	t.Parallel()
	const id = "did:dcann:xz:babc"
	files := map[string]OutputKind{
		id + "  active passport\n  health       https://vault.example/\n":         ResultsFile,
		id + "  pending organisation, proved as of 2027-01-05T10:00:00Z\n":        ResultsFile,
		id + "  withdrawn uAbc  (path unknown)\n":                                 ResultsFile,
		"n/a  invalid: expected an identifier (line 2)\n":                         ResultsFile,
		`{"line":1,"id":"` + id + `","status":200,"Shown":null}` + "\n":           ResultsFile,
		"\ufeffname;passport;dcann_status;dcann_endpoints;dcann_withheld\r\n":     ResultsFile,
		"\ufeff\"full\nname\",dcann_status,dcann_strand,dcann_statement\n":        ResultsFile,
		`{"http":"http://[::1]:7400","admin":"unix:C:\\a","country":"xz"}` + "\n": ReadyFile,
		`{"http":"","key":"w.example+1234+Abc"}` + "\n":                           ReadyFile,
		"# HELP dcann_rehearsal_success 1 if\n":                                   MetricsFile,
		"HTTP/1.1 201 Created\r\n":                                                SampleFile,

		id + "\n":                        "",
		id + "  alice smith\n":           "",
		"name,passport\n":                "",
		"http: :7400\n":                  "",
		`{"http":":7400","data":"/srv"}`: "",
		"# HELP node_load1 Load.\n":      "",
	}

	path := filepath.Join(t.TempDir(), "file")
	check := func(content string, kind OutputKind, replaces bool) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := kind.CheckSafeToWrite(path); (err == nil) != replaces {
			t.Errorf("a %s over %q: %v", kind, content, err)
		}
	}
	for kind := range earlierFiles {
		for content, own := range files {
			check(content, kind, kind == own)
		}
		check("", kind, true) // after a crash
		check("\x00\x00\x00", kind, true)
	}
	check("", NewFile, false)
}

func TestRecoverySheetIsDetectedInAnyEncoding(t *testing.T) {
	t.Parallel()
	for _, sheet := range []string{"# F\xfcr den Notfall\r\ndcann-recovery-1\r\n", "\ufeff# Für den Notfall\rdcann-recovery-1\r"} {
		if !isSecret([]byte(sheet)) {
			t.Errorf("isSecret(%q) = false", sheet)
		}
	}
}

// Key files are encrypted with a passphrase. A file that is encrypted to an age key is the user's own data.
func TestOnlyPassphraseEncryptedAgeFileCountsAsKeyFile(t *testing.T) {
	t.Parallel()
	identity, keyErr := age.GenerateHybridIdentity()
	passphrase, err := age.NewScryptRecipient("secret")
	if err := errors.Join(keyErr, err); err != nil {
		t.Fatal(err)
	}
	passphrase.SetWorkFactor(1)

	for recipient, want := range map[age.Recipient]bool{identity.Recipient(): false, passphrase: true} {
		var binary, armored bytes.Buffer
		text := armor.NewWriter(&armored)
		w, err := age.Encrypt(io.MultiWriter(&binary, text), recipient)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(w.Close(), text.Close()); err != nil {
			t.Fatal(err)
		}

		for _, file := range [][]byte{binary.Bytes(), armored.Bytes()} {
			if got := isSecret(file); got != want {
				t.Errorf("isSecret of %.40q for a %T: got %t, want %t", file, recipient, got, want)
			}
		}
	}
}
