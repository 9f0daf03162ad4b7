//go:build !(linux || darwin || freebsd)

package dir

import "os"

// This file has the fallbacks for platforms other than Linux, macOS and FreeBSD, mainly Windows. os_unix.go has the full
// versions.

// tryLock reports success without locking, because this platform has no flock.
//
// On other platforms, an upload locks its temporary file, and Open deletes only the unlocked ones, as leftovers of a crash.
// Here Open cannot tell the difference, so it may delete the file of an upload that another process is running. That upload
// then fails with an error. No write that was reported as successful is lost.
func tryLock(*os.File) bool { return true }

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
