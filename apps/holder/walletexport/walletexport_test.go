package walletexport

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// packArchive returns a tar.gz archive. The "files" argument alternates between file names and contents.
func packArchive(t *testing.T, files ...string) []byte {
	var out bytes.Buffer
	zip := gzip.NewWriter(&out)
	w := tar.NewWriter(zip)
	for i := 0; i < len(files); i += 2 {
		if err := w.WriteHeader(&tar.Header{Name: files[i], Size: int64(len(files[i+1]))}); err != nil {
			t.Fatal(err)
		}
		_, _ = w.Write([]byte(files[i+1])) // Close reports any write error
	}

	if err := errors.Join(w.Close(), zip.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// Import either unpacks a whole wallet export or leaves no files behind. The entry markerFile identifies an export, and holds its
// format version.
func TestImportIsAtomic(t *testing.T) {
	t.Parallel()
	const marker = `{"v":1}`
	good := packArchive(t, markerFile, marker, "keys/a.pem", "key", "resolver/cache", "x")
	flipped := bytes.Clone(good)
	flipped[len(flipped)-6]++ // corrupts the gzip checksum

	// The map key is the expected error text.
	for want, archive := range map[string][]byte{
		"is not a wallet export":                []byte("hello"),
		"not a wallet export":                   packArchive(t, "keys/a.pem", "key"),
		"cut short":                             good[:len(good)-12],
		"checksum":                              flipped,
		"export has format version 2":           packArchive(t, markerFile, `{"v":2}`, "keys/a.pem", "key"),
		"json has format version 2":             packArchive(t, markerFile, marker, "owner.json", `{"v":2}`),
		"does not belong in a wallet directory": packArchive(t, markerFile, marker, "keys/a.pem", "key", "../outside", "x"),
		"exists":                                packArchive(t, markerFile, marker, "a", "1", "a", "2"),
	} {
		parent := t.TempDir()
		_, err := Import(wallet.Dir(filepath.Join(parent, "wallet")), archive)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Import: got %v, want an error with %q", err, want)
		}
		if left, _ := os.ReadDir(parent); len(left) > 0 {
			t.Errorf("Import that fails with %q left %v, want no files", want, left)
		}
	}

	// Export rejects an empty wallet, and Import rejects a non-empty one.
	first, second := wallet.Dir(t.TempDir()), wallet.Dir(t.TempDir())
	if _, _, err := Export(first); err == nil {
		t.Error("an empty wallet was exported")
	}
	if _, err := Import(first, good); err != nil {
		t.Fatal(err)
	}
	if _, err := Import(first, good); err == nil || !strings.Contains(err.Error(), "not empty") {
		t.Errorf("second Import: got %v, want an error that the wallet is not empty", err)
	}

	// A round trip keeps the key, and leaves out the resolver's cache.
	archive, _, err := Export(first)
	if err != nil {
		t.Fatal(err)
	}
	files, err := Import(second, archive)
	key, _ := wallet.ReadSecret(walletdir.FilePath(second, "keys", "a.pem"))
	if err != nil || files != 1 || string(key) != "key" {
		t.Errorf("round trip: got %d files, key %q, error %v; want only the key", files, key, err)
	}
}
