//go:build unix

package wallet

import (
	"errors"
	"os"
	"syscall"

	"github.com/dcann/dcann/internal/hostfs"
)

// hasModes is true on systems where a file's mode determines who can read it.
const hasModes = true

// tryLock locks f until it is closed. locked is false if another process holds the lock.
func tryLock(f *os.File) (locked bool, err error) {
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}

// removeLocked deletes a locked file before closing it, so that no other process can lock it and read the stale content.
func removeLocked(f *os.File) error {
	err := hostfs.Remove(f.Name())
	return errors.Join(err, f.Close())
}
