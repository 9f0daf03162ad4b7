//go:build unix

package wallet

import (
	"errors"
	"os"
	"syscall"

	"github.com/dcann/dcann/internal/hostfs"
)

// hasModes is true where the mode of a file says who can read it.
const hasModes = true

// tryLock locks f until it is closed. locked is false if another process holds the lock.
func tryLock(f *os.File) (locked bool, err error) {
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}

// removeLocked deletes and closes a locked file. Nobody gets the lock while the file has its content.
func removeLocked(f *os.File) error {
	err := hostfs.Remove(f.Name())
	return errors.Join(err, f.Close())
}
