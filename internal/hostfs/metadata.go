package hostfs

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// IsOSMetadataFile reports whether a file is one that macOS or Windows adds to a directory by itself. For example, macOS puts
// ._NAME beside each file that it copies to a USB stick or into an archive.
func IsOSMetadataFile(entry fs.DirEntry) bool {
	if entry.IsDir() {
		return false
	}
	name := strings.ToLower(entry.Name())
	return strings.HasPrefix(name, "._") || slices.Contains([]string{".ds_store", "thumbs.db", "desktop.ini"}, name)
}

// ReadDir is os.ReadDir without metadata files.
func ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	return slices.DeleteFunc(entries, IsOSMetadataFile), err
}

// RemoveEmptyDir removes a directory and its metadata files. It fails if the directory has anything else.
func RemoveEmptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		if IsOSMetadataFile(entry) {
			_ = Remove(filepath.Join(dir, entry.Name())) // a failure here makes the final Remove fail
		}
	}
	return Remove(dir)
}
