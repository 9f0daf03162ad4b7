// Package durable writes files that are whole after a crash, with the standard library alone.
//
// A power failure can undo a rename, or remove a new file or directory, as long as the directory above it was
// not synced. The functions here sync both, in the order that loses nothing. After an error from the sync of a
// directory, readers may see the change, but a power failure may undo it.
//
// The umask does not apply to a mode, except in Create.
package durable

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/dcann/dcann/internal/hostfs"
)

// WriteFile replaces a file. Readers see the old content or the new. The caller must hold a lock on the
// directory, because all its files are written under one temporary name.
func WriteFile(path string, content []byte, mode fs.FileMode) error {
	return WriteVia(filepath.Join(filepath.Dir(path), ".new"), path, bytes.NewReader(content), mode)
}

// Replace is WriteFile without the need for a lock. A crash may leave a file named .new-… beside path.
func Replace(path string, content []byte, mode fs.FileMode) error {
	return WriteVia(filepath.Join(filepath.Dir(path), ".new-"+rand.Text()), path, bytes.NewReader(content), mode)
}

// WriteVia replaces the file at path by way of the file tmp, which must be on the same file system, and which
// nobody else may be writing. Readers see the old content or the new. Only a crash leaves tmp behind.
func WriteVia(tmp, path string, content io.Reader, mode fs.FileMode) error {
	f, err := createAnew(tmp, mode)
	if err != nil {
		return err
	}

	// The file has another mode under a strict umask. Some file systems have no modes.
	err = f.Chmod(mode)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	if err == nil {
		err = fill(f, content)
	}
	closeErr := f.Close()
	err = errors.Join(err, closeErr)

	if err == nil {
		err = hostfs.Rename(tmp, path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", path, err), hostfs.Remove(tmp))
	}
	return SyncDir(filepath.Dir(path))
}

// createAnew removes a file or a link that is in the way. The file may be another user's, and the link may lead anywhere.
func createAnew(path string, mode fs.FileMode) (*os.File, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type()&^fs.ModeSymlink == 0 {
		_ = hostfs.Remove(path) // OpenFile refuses a link that stays, or that comes back
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|noFollow, mode)
}

// Create writes a file that must not exist yet. The error is fs.ErrExist if it does. After another error
// there is no file.
func Create(path string, content []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	fillErr := fill(f, bytes.NewReader(content))
	err = errors.Join(fillErr, f.Close())
	if err == nil {
		err = SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return errors.Join(err, hostfs.Remove(path))
	}
	return nil
}

func fill(f *os.File, content io.Reader) error {
	if _, err := io.Copy(f, content); err != nil {
		return err
	}
	return f.Sync()
}

// Rename gives a file or directory another name. Its content must have been synced.
func Rename(from, to string) error {
	if err := hostfs.Rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}

// MakeDir makes a directory and those above it, if they are missing.
func MakeDir(dir string, mode fs.FileMode) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == parent {
		return err
	}

	if err := MakeDir(parent, mode); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, mode); err != nil { // another process may have made it meanwhile
		return err
	}
	if err := os.Chmod(dir, mode); err != nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return SyncDir(parent)
}

// SyncDir makes the names in dir durable. It does nothing where that is not possible: on Windows, on file
// systems that do not support it, and in a directory that this process may not read.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := hostfs.Open(dir)
	if err == nil {
		err = errors.Join(d.Sync(), d.Close())
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) {
		return nil
	}
	return err
}
