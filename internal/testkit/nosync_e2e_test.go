//go:build e2e

package testkit

import (
	"syscall"
	"testing"
)

func TestFsyncIsRealWithE2ETag(t *testing.T) {
	if syscall.Fsync(-1) == nil {
		t.Error("Fsync(-1) succeeded, want the kernel's error for a bad descriptor")
	}
}
