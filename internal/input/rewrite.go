package input

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/durable"
)

// Rewrite atomically replaces the content of a regular file that a person has named. It keeps the file's mode, and
// writes through a symbolic link.
func Rewrite(file, text string) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New(file + " is not a regular file")
	}
	if file, err = filepath.EvalSymlinks(file); err != nil {
		return err
	}
	return durable.Replace(file, []byte(text), info.Mode().Perm())
}
