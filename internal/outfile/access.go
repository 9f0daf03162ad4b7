package outfile

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/fileowner"
)

// inheritAccess copies the owner, group and mode of the file at path to d, so that the file's readers keep their access. It does
// nothing if that file does not exist. It copies only what the current user is permitted to set, and what the file system
// supports. It never grants access to a group other than the file's own.
func (d *PendingFile) inheritAccess(path string) {
	old, err := os.Stat(path)
	if err != nil || !old.Mode().IsRegular() {
		return
	}

	// In a sticky directory such as /tmp, any user could have planted the target file, in order to read what root writes to it.
	dir, err := os.Stat(filepath.Dir(path))
	if err != nil || dir.Mode()&fs.ModeSticky != 0 && fileowner.Of(old) != os.Geteuid() && fileowner.Of(old) != fileowner.Of(dir) {
		return
	}

	mode := old.Mode().Perm()
	if !fileowner.TryCopyOwnership(d.file, old) || copyACL(d.file, path) != nil {
		mode &^= 0o070
	}
	_ = d.file.Chmod(mode) // ignore errors, because some file systems have no modes
}
