package input

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// PowerShell saves text in UTF-16, which doubles its size.
func TestFileSizeLimitAppliesToDecodedText(t *testing.T) {
	const length = largeFile/2 + 1
	path := filepath.Join(t.TempDir(), "saved")
	if err := os.WriteFile(path, []byte("\xff\xfe"+strings.Repeat("a\x00", length)), 0o600); err != nil {
		t.Fatal(err)
	}

	if text, err := ReadFile(path, length); err != nil || len(text) != length {
		t.Errorf("got %d bytes, %v: want %d", len(text), err, length)
	}
}
