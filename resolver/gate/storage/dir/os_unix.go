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

// space returns the free and all bytes of f's disk, or zeros if it does not tell.
func space(f *os.File) (free, total int64) {
	var disk syscall.Statfs_t
	if syscall.Fstatfs(int(f.Fd()), &disk) != nil {
		return 0, 0
	}
	return int64(disk.Bavail) * int64(disk.Bsize), int64(disk.Blocks) * int64(disk.Bsize)
}

// syncDir takes the results of opening a directory.
func syncDir(d *os.File, err error) error {
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
