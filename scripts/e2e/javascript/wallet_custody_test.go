//go:build e2e

package javascript

import (
	"archive/zip"
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
)

// The script tests how the browser wallet copies files, and leaves two ZIP archives in dir. Go's archive/zip must open both.
func TestBrowserWalletCopiesFilesAndWritesZIP64(t *testing.T) {
	t.Parallel()
	testkit.ToolPath(t, "node")
	dir := t.TempDir()
	e2e.Run(t, "apps/webwallet/test", nil, "node", "custody.mjs", dir)

	// Each archive exceeds a limit of plain ZIP, and so needs ZIP64: 4 GiB (with a sparse file), or 65,535 entries.
	tests := map[string]struct{ entries, bytes uint64 }{
		"large.zip": {3, 1<<32 + 13},
		"many.zip":  {1 << 16, 4},
	}

	for name, want := range tests {
		archive, err := zip.OpenReader(filepath.Join(dir, name))
		if err != nil {
			t.Fatalf("open %s: %v", name, err)
		}
		defer archive.Close()

		var bytes uint64
		for _, entry := range archive.File {
			bytes += entry.UncompressedSize64
		}

		last, err := fs.ReadFile(archive, "last")
		if string(last) != "last" {
			t.Errorf("%s: the last entry has %q, %v, want %q", name, last, err, "last")
		}
		if uint64(len(archive.File)) != want.entries || bytes != want.bytes {
			t.Errorf("%s: got %d entries with %d bytes, want %d with %d", name, len(archive.File), bytes, want.entries, want.bytes)
		}
	}
}
