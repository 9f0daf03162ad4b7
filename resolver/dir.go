package resolver

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/hostfs"
)

// Dir is a Cache in a directory. The directory is created on first use. Each value is a file that only its owner can read.
// Several processes may share the directory. Expired answers are deleted when new ones are written.
type Dir string

// Path returns the file of a value.
func (d Dir) Path(s Shelf, k Key) string {
	name := hex.EncodeToString(k[:])
	if s == Answers || s == Counts || s == Homes {
		return filepath.Join(string(d), string(s), name[:2], name)
	}
	return filepath.Join(string(d), string(s), name)
}

// Get implements Cache.
func (d Dir) Get(s Shelf, k Key) ([]byte, error) {
	value, err := hostfs.ReadFile(d.Path(s, k))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return value, err
}

// Update implements Cache.
func (d Dir) Update(s Shelf, k Key, change func(oldValue []byte) []byte) error {
	path := d.Path(s, k)
	dir := filepath.Dir(path)
	if err := durable.MakeDir(dir, 0o700); err != nil {
		return err
	}

	lock, err := lockedfile.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()

	if s == Answers {
		sweep(dir)
	}

	old, err := d.Get(s, k)
	if err != nil {
		return err
	}

	switch value := change(old); {
	case bytes.Equal(value, old):
		return nil
	case value == nil:
		return hostfs.Remove(path)
	case s == Answers: // skip fsync: if a power cut damages an answer, the reader notices and refetches it
		next := filepath.Join(dir, nextFile)
		if err := os.WriteFile(next, value, 0o600); err != nil {
			return err
		}
		return hostfs.Rename(next, path)
	default:
		return durable.WriteFile(path, value, 0o600)
	}
}

const (
	lockFile = ".lock"
	nextFile = ".next" // temporary file for an answer; written while the lock is held
)

// sweep deletes the expired answers in a directory that the caller has locked. It runs at most once per LongestStale: the
// modification time of the lock file records the last run.
func sweep(dir string) {
	old := func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err == nil && time.Since(info.ModTime()) > LongestStale
	}
	if !old(lockFile) || os.Chtimes(filepath.Join(dir, lockFile), time.Time{}, time.Now()) != nil {
		return
	}

	files, _ := hostfs.ReadDir(dir)
	for _, f := range files {
		if f.Name() != lockFile && old(f.Name()) {
			_ = hostfs.Remove(filepath.Join(dir, f.Name())) // the next sweep tries again
		}
	}
}
