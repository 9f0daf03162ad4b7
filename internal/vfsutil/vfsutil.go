// Package vfsutil provides a node's crash-safe file operations, and reads a disk's free space.
//
// On the real file system, package durable does the writing. The functions that take a vfs.FS do the same on Pebble's file
// systems, including the in-memory ones that tests use to simulate the loss of unsynced data.
package vfsutil

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/durable"
)

// TemporarySuffix is the name suffix of files that a crash may leave half written. RemoveTemporaryFiles removes them.
const TemporarySuffix = ".tmp"

// ReplaceFile atomically and durably replaces the file at path: after a crash it has either the old content or the new. Only
// one goroutine at a time may replace the same file.
func ReplaceFile(path string, content []byte, mode fs.FileMode) error {
	return durable.WriteViaTempFile(path+TemporarySuffix, path, bytes.NewReader(content), mode)
}

// ReplaceFileOnFS is like ReplaceFile, on the given file system, such as a test's in-memory one.
func ReplaceFileOnFS(fsys vfs.FS, path string, content []byte) error {
	tmp := path + TemporarySuffix
	f, err := fsys.Create(tmp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}

	_, err = f.Write(content)
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = fsys.Rename(tmp, path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return syncParent(fsys, path)
}

// MakeDir durably creates dir and its missing parents.
func MakeDir(fsys vfs.FS, dir string) error {
	levels := []string{dir} // the directories whose entries must be synced, deepest first
	for at := fsys.PathDir(dir); at != fsys.PathDir(at); at = fsys.PathDir(at) {
		if _, err := fsys.Stat(at); err == nil {
			break
		}
		levels = append(levels, at)
	}

	if err := fsys.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, level := range slices.Backward(levels) {
		if err := syncParent(fsys, level); err != nil {
			return err
		}
	}
	return nil
}

// syncParent makes the directory entry of path durable. It does nothing if this process may not read the parent
// directory, because such a directory cannot be synced.
func syncParent(on vfs.FS, path string) error {
	if err := SyncDir(on, on.PathDir(path)); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

// SyncDir makes the entries of dir durable.
func SyncDir(fsys vfs.FS, dir string) error {
	d, err := fsys.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// RemoveTemporaryFiles removes the temporary files that a crash has left in dir.
func RemoveTemporaryFiles(dir string) error {
	stale, err := filepath.Glob(filepath.Join(dir, "*"+TemporarySuffix))
	if err != nil {
		return err
	}
	for _, path := range stale {
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return nil
}

// FreeBytes returns how many bytes an unprivileged process may still write to the file system of dir.
func FreeBytes(dir string) (uint64, error) {
	disk, err := vfs.Default.GetDiskUsage(dir)
	if err != nil {
		return 0, fmt.Errorf("cannot read the free space of %s: %w", dir, err)
	}
	return disk.AvailBytes, nil
}
