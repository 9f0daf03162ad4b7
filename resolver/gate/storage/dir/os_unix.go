//go:build linux || darwin || freebsd

package dir

import (
	"errors"
	"os"
	"syscall"
)

// tryLock takes a lock that ends when f is closed or the process dies.
func tryLock(f *os.File) bool {
	return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}

// syncDir takes the results of opening a directory.
func syncDir(d *os.File, err error) error {
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
