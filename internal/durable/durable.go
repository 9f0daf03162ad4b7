// Package durable writes files so that a crash cannot leave them half-written. It uses only the standard library.
//
// Until the parent directory is synced, a power failure can undo a rename, or remove a new file or directory. The functions here
// sync both the file and its parent, in the safe order. If syncing the directory fails, readers may see the change, but a power
// failure may undo it.
//
// Modes are applied without the umask, except in Create.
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

// WriteFile replaces a file. Readers see the old content or the new. The caller must hold a lock on the directory, because
// WriteFile uses the same temporary name for all files in a directory.
func WriteFile(path string, content []byte, mode fs.FileMode) error {
	return WriteViaTempFile(filepath.Join(filepath.Dir(path), ".new"), path, bytes.NewReader(content), mode)
}

// Replace is like WriteFile, but needs no lock. A crash may leave a file named .new-… beside path.
func Replace(path string, content []byte, mode fs.FileMode) error {
	return WriteViaTempFile(filepath.Join(filepath.Dir(path), ".new-"+rand.Text()), path, bytes.NewReader(content), mode)
}

// WriteViaTempFile atomically replaces the file at path, by writing the file tempPath and renaming it. tempPath must be on the
// same file system, and must have no other writer. Only a crash leaves tempPath behind.
func WriteViaTempFile(tempPath, path string, content io.Reader, mode fs.FileMode) error {
	f, err := createAnew(tempPath, mode)
	if err != nil {
		return err
	}

	// Chmod restores the bits that a strict umask removed. Some file systems do not support modes.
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
		err = hostfs.Rename(tempPath, path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", path, err), hostfs.Remove(tempPath))
	}
	return SyncDir(filepath.Dir(path))
}

// createAnew creates a file, after removing any file or symlink at path. Reusing an existing one would be unsafe: a file may
// belong to another user, and a symlink may point anywhere.
func createAnew(path string, mode fs.FileMode) (*os.File, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type()&^fs.ModeSymlink == 0 {
		_ = hostfs.Remove(path) // if a symlink remains or reappears, OpenFile fails
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|noFollow, mode)
}

// Create writes a new file. It returns fs.ErrExist if the file already exists. After any other error, no file is left behind.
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

// Rename durably renames a file or directory. The caller must have synced its content.
func Rename(oldPath, newPath string) error {
	if err := hostfs.Rename(oldPath, newPath); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(newPath))
}

// MakeDir durably creates a directory and any missing parents.
func MakeDir(dir string, mode fs.FileMode) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == parent {
		return err
	}

	if err := MakeDir(parent, mode); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, mode); err != nil { // another process may have created the directory meanwhile
		return err
	}
	if err := os.Chmod(dir, mode); err != nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return SyncDir(parent)
}

// SyncDir makes the entries of dir durable. It does nothing where that is not possible: on Windows, on file systems that do not
// support it, and in a directory that this process may not read.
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
