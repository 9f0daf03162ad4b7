package durable

import (
	"os"
	"slices"
)

// MarkerFile is a file whose existence records a fact. The slice holds the file's possible paths.
type MarkerFile []string

// ExistingPaths returns the paths at which the file exists.
func (m MarkerFile) ExistingPaths() []string {
	return slices.DeleteFunc(slices.Clone(m), func(path string) bool {
		_, err := os.Lstat(path)
		return err != nil
	})
}

// Write creates the file, unless it exists. It tries the paths in turn, because some directories are read-only.
func (m MarkerFile) Write(text string) (err error) {
	if len(m.ExistingPaths()) > 0 {
		return nil
	}

	for _, path := range m {
		if err = Replace(path, []byte(text), 0o644); err == nil {
			break
		}
	}
	return err
}
