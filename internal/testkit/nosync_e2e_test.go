//go:build e2e

package testkit

import (
	"syscall"
	"testing"
)

func TestFsyncIsRealWithE2ETag(t *testing.T) {
	if syscall.Fsync(-1) == nil {
		t.Error("fsync takes the descriptor -1, so it does not reach the system")
	}
}
