// Package hostfs hides the ways in which files on Windows and macOS differ from files on Linux. On Windows or macOS, readers may
// briefly lock a file, the system adds files of its own, and some names are not allowed. Code that runs on a user's own computer
// calls this package in place of package os.
package hostfs

import (
	"context"
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/retry"
)

const (
	retryTimeout = 2 * time.Second
	maxPause     = 20 * time.Millisecond
)

// The errors with which Windows refuses a file that is in use.
const (
	errAccessDenied     = syscall.Errno(5)
	errSharingViolation = syscall.Errno(32)
)

// RetryWhileInUse repeats an operation for up to two seconds while its file is in use. Windows cannot replace or remove a file
// while another goroutine, process or virus scanner has it open. Windows also cannot open a file that is being replaced. On other
// systems the operation runs once.
func RetryWhileInUse(operation func() error) error {
	if runtime.GOOS != "windows" {
		return operation()
	}
	return retryWhileInUse(operation)
}

func retryWhileInUse(operation func() error) error {
	inUse := func(err error) (bool, time.Duration) {
		return errors.Is(err, errAccessDenied) || errors.Is(err, errSharingViolation), 0
	}
	return retry.Run(context.Background(), retry.Policy{For: retryTimeout, First: maxPause, Jitter: true, If: inUse}, operation)
}

// Open is os.Open with RetryWhileInUse.
func Open(path string) (file *os.File, err error) {
	err = RetryWhileInUse(func() error {
		file, err = os.Open(path)
		return err
	})
	return file, err
}

// ReadFile is os.ReadFile with RetryWhileInUse.
func ReadFile(path string) (content []byte, err error) {
	err = RetryWhileInUse(func() error {
		content, err = os.ReadFile(path)
		return err
	})
	return content, err
}

// Rename is os.Rename with RetryWhileInUse.
func Rename(oldPath, newPath string) error {
	return RetryWhileInUse(func() error { return os.Rename(oldPath, newPath) })
}

// Remove is os.Remove with RetryWhileInUse.
func Remove(path string) error {
	return RetryWhileInUse(func() error { return os.Remove(path) })
}
