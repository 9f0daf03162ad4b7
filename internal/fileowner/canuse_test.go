package fileowner

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDirectoryIsUnusableIfParentIsFile(t *testing.T) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(home, "locked"), 0); err != nil { // only root can enter it
		t.Fatal(err)
	}

	for path, want := range map[string]bool{".": true, "new/wallet": true, "locked/wallet": true, "file/wallet": false} {
		if got := CanUseDir(filepath.Join(home, path)); got != want {
			t.Errorf("CanUse(%s) = %t, want %t", path, got, want)
		}
	}
}
