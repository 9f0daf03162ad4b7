package cluster

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"
)

// The error for a failed write of the state names its cause. "The disk is full" would mislead the operator of a node
// that has run out of file descriptors.
func TestStateWriteErrorNamesItsCause(t *testing.T) {
	t.Parallel()
	for errno, want := range map[syscall.Errno]string{
		syscall.EMFILE: "too many files",
		syscall.ENFILE: "too many files",
		syscall.ENOSPC: "disk is full",
		syscall.EIO:    "disk is full or fails",
	} {
		got := stateWriteError(&fs.PathError{Op: "create", Path: "000012.sst", Err: errno})
		if !strings.Contains(got.Error(), want) {
			t.Errorf("%v: a client is told %q, want %q", errno, got, want)
		}
	}
}
