//go:build e2e

package testkit

import (
	"syscall"
	"testing"
)

// Without the tag e2e, the test kit makes fsync do nothing, for speed. With the tag, the call must reach the kernel.
func TestFsyncIsNotSkippedWithE2ETag(t *testing.T) {
	if syscall.Fsync(-1) == nil {
		t.Error("Fsync(-1) succeeded, want the kernel's error for a bad descriptor")
	}
}
