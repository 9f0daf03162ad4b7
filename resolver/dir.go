package resolver

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/registry/proof"
)

// Dir is a Cache in a directory, which is made when it is first needed. Each value is a file that only its
// owner can read. Several processes may use the same directory at once. Answers that are too old to be used
// are deleted as new ones come.
type Dir string

// Path returns the file of a value.
func (d Dir) Path(s Shelf, k Key) string {
	name := hex.EncodeToString(k[:])
	if s == Answers || s == Counts {
		return filepath.Join(string(d), string(s), name[:2], name)
	}
	return filepath.Join(string(d), string(s), name)
}

// Get implements Cache.
func (d Dir) Get(s Shelf, k Key) ([]byte, error) {
	value, err := os.ReadFile(d.Path(s, k))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return value, err
}

// Update implements Cache.
func (d Dir) Update(s Shelf, k Key, change func([]byte) []byte) error {
	path := d.Path(s, k)
	dir := filepath.Dir(path)
	if err := makeDir(dir); err != nil {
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
		return os.Remove(path)
	default:
		return replace(path, value, s != Answers)
	}
}

const lockFile = ".lock"

// replace writes a file in a locked directory. Readers see the old content or the new.
func replace(path string, value []byte, durably bool) error {
	tmp := filepath.Join(filepath.Dir(path), ".new")
	err := os.WriteFile(tmp, value, 0o600)
	if err == nil && durably {
		err = flush(tmp, os.O_WRONLY)
	}
	if err == nil {
		err = os.Rename(tmp, path)
	}
	if err == nil && durably {
		_ = flush(filepath.Dir(path), os.O_RDONLY) // not every system can sync a directory
	}
	return err
}

func flush(path string, mode int) error {
	f, err := os.OpenFile(path, mode, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// makeDir makes a directory and those above it, and syncs the name of each new one.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return err
	}
	err := cmp.Or(makeDir(filepath.Dir(dir)), os.MkdirAll(dir, 0o700))
	_ = flush(filepath.Dir(dir), os.O_RDONLY)
	return err
}

// sweep deletes the old answers in a locked directory. The time of its lock file says when that was last
// done.
func sweep(dir string) {
	old := func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err == nil && time.Since(info.ModTime()) > proof.MaxAge
	}
	if !old(lockFile) || os.Chtimes(filepath.Join(dir, lockFile), time.Time{}, time.Now()) != nil {
		return
	}
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		if f.Name() != lockFile && old(f.Name()) {
			_ = os.Remove(filepath.Join(dir, f.Name())) // the next sweep tries again
		}
	}
}
