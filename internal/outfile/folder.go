package outfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/dcann/dcann/internal/hostfs"
)

// NameError says that a directory does not take a file of some name. It may take others.
type NameError struct{ error }

func (e NameError) Unwrap() error { return e.error }

// Folder takes many downloads below a directory that no link may leave. It is safe for concurrent use.
type Folder struct {
	*os.Root

	naming sync.Mutex // held from finding a name free until taking it: a file system may treat two names as equal
}

// Save is the function Save, with Refuse or Replace. It waits for the disk only if it replaces a file: the source still has
// a new one, and after a power failure a repeat finds what differs.
func (f *Folder) Save(name string, content io.Reader, existing Existing) error {
	temporary := beside(name)
	file, err := f.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return NameError{err}
	}

	d := Adopt(file, name)
	_, unread := io.Copy(d, content)
	var unsynced error
	if existing == Replace {
		d.inheritAccess(filepath.Join(f.Name(), name))
		unsynced = file.Sync()
	}

	if _, err := d.finish(Streamed(unread, existing), unsynced); err != nil {
		d.Discard()
		return err
	}
	if err := hostfs.Retry(func() error { return f.takeName(temporary, name, existing) }); err != nil {
		d.Discard()
		return NameError{err}
	}
	return nil
}

func (f *Folder) takeName(temporary, name string, existing Existing) error {
	f.naming.Lock()
	defer f.naming.Unlock()

	if existing != Replace {
		_, err := f.Lstat(name)
		if err == nil {
			return fs.ErrExist
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return f.Rename(temporary, name)
}
