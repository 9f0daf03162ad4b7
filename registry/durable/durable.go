// Package durable writes files that are whole after a crash, with the standard library alone. It is for the
// packages that third parties import. A node uses node/files, whose faults tests can inject.
package durable

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// WriteFile replaces a file. Readers see the old content or the new. The caller must hold a lock on the
// directory, because all its files are written under one temporary name.
func WriteFile(path string, content []byte, mode fs.FileMode) error {
	tmp := filepath.Join(filepath.Dir(path), ".new")
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = cmp.Or(err, f.Chmod(mode), f.Sync(), f.Close()); err == nil {
		err = os.Rename(tmp, path)
	}
	syncParent(path)
	return err
}

// MakeDir makes a directory and those above it, if they are missing. The umask does not apply.
func MakeDir(dir string, mode fs.FileMode) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return err
	}
	defer syncParent(dir)
	return cmp.Or(MakeDir(filepath.Dir(dir), mode), os.MkdirAll(dir, mode), os.Chmod(dir, mode))
}

// syncParent makes a name durable. It ignores errors, since not every system can sync a directory.
func syncParent(path string) {
	if dir, err := os.Open(filepath.Dir(path)); err == nil {
		_, _ = dir.Sync(), dir.Close()
	}
}
