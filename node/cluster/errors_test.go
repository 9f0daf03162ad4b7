package cluster

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"
)

// Former bug: a node that had too many files open told its clients that the disk was full.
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
