//go:build !(linux || darwin || freebsd)

package dir

import "os"

// tryLock always succeeds, because this platform has no flock. So Open makes the running uploads of another process fail.
// That loses no acknowledged write.
func tryLock(*os.File) bool { return true }

// space returns zeros, which turns the check of free space off.
func space(*os.File) (free, total int64) { return 0, 0 }

// syncDir only closes the directory: Windows cannot sync one.
func syncDir(d *os.File, err error) error {
	if err != nil {
		return err
	}
	return d.Close()
}

// openRegular opens a regular file. It rejects every symbolic link, even one to another blob, which os.Root would follow.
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
