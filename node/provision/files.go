package provision

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node"
)

// writeTree creates a directory from tree, which maps relative paths to file contents. Secret files get mode 0600, and the others
// 0644 minus the umask. The files are written to a temporary directory beside dir, which is renamed once it is on disk. After a
// crash, dir is therefore either complete or absent.
func writeTree(dir string, tree map[string][]byte) (err error) {
	parent := filepath.Dir(dir)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return errtag.Usage(err)
	}
	tmp, err := os.MkdirTemp(parent, "."+filepath.Base(dir)+".new-*")
	if err != nil {
		return errtag.Usage(err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()

	for name, content := range tree {
		path := filepath.Join(tmp, name)
		if err := vfsutil.MakeDir(vfs.Default, filepath.Dir(path)); err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if strings.HasSuffix(name, "key.pem") || name == node.AccreditationKeyFile || name == backupKey {
			mode = 0o600
		}
		if err := writeNew(path, content, mode); err != nil {
			return err
		}
	}

	if err := os.Remove(dir); err != nil && !errors.Is(err, fs.ErrNotExist) { // dir may already exist, but only if it is empty
		return err
	}
	return durable.Rename(tmp, dir)
}

// replaceFile writes a file atomically. If the file already exists, its owner, its group and its group read permission are
// preserved, because root may renew files that the node's user must read.
func replaceFile(path string, content []byte, mode fs.FileMode) (err error) {
	tmp, err := os.MkdirTemp(filepath.Dir(path), "."+filepath.Base(path)+".new-*")
	if err != nil {
		return errtag.Usage(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()

	written := filepath.Join(tmp, filepath.Base(path))
	if err := writeNew(written, content, mode); err != nil {
		return err
	}
	if old, err := os.Stat(path); err == nil {
		if err := keepAccess(written, old, mode); err != nil {
			return fmt.Errorf("cannot give the new %s to the owner of the old one: %w: run this as that user, or as root", path, err)
		}
	}
	return durable.Rename(written, path)
}

// keepAccess gives the file at path the old file's owner, group and permissions. It clears every permission bit that is not in
// mode, except the group's read permission.
func keepAccess(path string, old fs.FileInfo, mode fs.FileMode) error {
	const groupRead = 0o040
	if err := os.Chmod(path, old.Mode().Perm()&(mode|groupRead)); err != nil {
		return err
	}
	return fileowner.CopyOwnership(path, old)
}

// writeNew writes a new file. It refuses to replace an existing one.
func writeNew(path string, content []byte, mode fs.FileMode) error {
	err := durable.Create(path, content, mode)
	if errors.Is(err, fs.ErrExist) {
		return errtag.Usagef("%s exists: choose a new file name", path)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return errtag.Usage(err)
	}
	return err
}
