//go:build !(linux || darwin || freebsd)

package dir

import "os"

// tryLock has no lock here. So Open makes the uploads of another process fail, which loses nothing acknowledged.
func tryLock(*os.File) bool { return true }

func space(*os.File) (free, total int64) { return 0, 0 }

// syncDir only closes the directory: Windows cannot sync one.
func syncDir(d *os.File, err error) error {
	if err != nil {
		return err
	}
	return d.Close()
}

// openRegular refuses also the links that os.Root would follow, those to another blob.
func (d folder) openRegular(name string) (*os.File, error) {
	info, err := d.Lstat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errNotRegular
	}
	return d.Open(name)
}
