package wallet

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// hasModes is false: access lists decide who can read a file, and its mode is always 0666 or 0444.
const hasModes = false

// tryLock locks f until it is closed. locked is false if another process holds the lock.
func tryLock(f *os.File) (locked bool, err error) {
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err = windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, 1, 0, new(windows.Overlapped))
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return false, nil
	}
	return err == nil, err
}

// removeLocked truncates and closes a locked file. It does not delete the file: Windows cannot delete an open file, and after the
// close another process may already be writing to it.
func removeLocked(f *os.File) error {
	err := f.Truncate(0)
	return errors.Join(err, f.Close())
}
