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

// FileNameError reports that a file could not be created under the requested name. Other names in the same directory may still work.
type FileNameError struct{ error }

func (e FileNameError) Unwrap() error { return e.error }

// DownloadDir saves downloads under one root directory, which symbolic links cannot escape. It is safe for concurrent use.
type DownloadDir struct {
	*os.Root

	// naming makes it atomic to check for an existing file and then rename. One lock covers all names, because a file system may
	// treat two different names as equal.
	naming sync.Mutex
}

// Save is like the package's Save function, but supports only Refuse and Replace. It calls fsync only for Replace. A power
// failure may therefore lose a new file. The user can then run the download command again, which detects the files that differ.
func (f *DownloadDir) Save(fileName string, content io.Reader, ifExists OverwritePolicy) error {
	temporary := beside(fileName)
	file, err := f.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return FileNameError{err}
	}

	d := NewPendingFileFrom(file, fileName)
	_, unread := io.Copy(d, content)
	var unsynced error
	if ifExists == Replace {
		d.inheritAccess(filepath.Join(f.Name(), fileName))
		unsynced = file.Sync()
	}

	if _, err := d.finish(NewAlreadyVerifiedCheck(unread, ifExists), unsynced); err != nil {
		d.Discard()
		return err
	}
	if err := hostfs.RetryWhileInUse(func() error { return f.takeName(temporary, fileName, ifExists) }); err != nil {
		d.Discard()
		return FileNameError{err}
	}
	return nil
}

func (f *DownloadDir) takeName(temporary, name string, existing OverwritePolicy) error {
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
