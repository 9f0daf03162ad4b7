package cluster

import (
	"io/fs"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/cause"
)

// If writing the state fails, the error names the cause. "The disk is full" would mislead the operator of a node that has run out
// of file descriptors.
func TestDiskErrorIncludesItsCause(t *testing.T) {
	t.Parallel()
	for errno, want := range map[syscall.Errno]cause.Cause{
		syscall.EMFILE: cause.TooManyFiles,
		syscall.ENFILE: cause.TooManyFiles,
		syscall.ENOSPC: cause.DiskFull,
		syscall.EIO:    cause.DiskError,
		syscall.EBADF:  cause.DiskError,
	} {
		got := diskError(&fs.PathError{Op: "create", Path: "000012.sst", Err: errno})
		if cause.Of(got) != want {
			t.Errorf("%v: a client is told %q with the cause %q, want %q", errno, got, cause.Of(got), want)
		}
	}
}
