package outfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/fileowner"
)

// replacers are the ways to replace the file "target" in a directory.
var replacers = map[string]func(dir string) error{
	"Save":    func(dir string) error { return Save(filepath.Join(dir, "target"), strings.NewReader("new"), Replace) },
	"Rewrite": func(dir string) error { return ReplaceContent(filepath.Join(dir, "target"), []byte("new")) },
	"Folder.Save": func(dir string) error {
		root, err := os.OpenRoot(dir)
		if err != nil {
			return err
		}
		defer root.Close()
		return (&DownloadDir{Root: root}).Save("target", strings.NewReader("new"), Replace)
	},
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Only root can chown the old file to another user. Without root, the test checks only the mode.
func TestReplacedFileKeepsOwnerAndMode(t *testing.T) {
	const stranger = 4711
	for name, replace := range replacers {
		for _, dirMode := range []fs.FileMode{0o755, 0o777 | fs.ModeSticky} {
			dir := t.TempDir()
			target := filepath.Join(dir, "target")
			must(t, os.Chmod(dir, dirMode))
			must(t, os.WriteFile(target, []byte("old"), 0o600))
			must(t, os.Chmod(target, 0o640))

			wantOwner, wantMode := os.Geteuid(), fs.FileMode(0o640)
			if os.Chown(target, stranger, stranger) == nil {
				wantOwner = stranger
			}
			if wantOwner != os.Geteuid() && dirMode&fs.ModeSticky != 0 { // any user could have planted the old file
				wantOwner, wantMode = os.Geteuid(), 0o600
			}

			must(t, replace(dir))
			info, err := os.Stat(target)
			must(t, err)
			if fileowner.Of(info) != wantOwner || info.Mode() != wantMode {
				t.Errorf("%s in a directory of mode %s: got the owner %d and the mode %s, want %d and %s",
					name, dirMode, fileowner.Of(info), info.Mode(), wantOwner, wantMode)
			}
		}
	}
}
