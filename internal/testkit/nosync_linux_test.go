//go:build !e2e

package testkit

import (
	"errors"
	"syscall"
	"testing"
)

// A real sync refuses the descriptor -1.
func TestFsyncIsSkippedWithoutE2ETag(t *testing.T) {
	refusal := errors.Join(syscall.Fsync(-1), syscall.Fdatasync(-1))
	if benchmarking() {
		if refusal == nil {
			t.Error("benchmarks skip syncs")
		}
		return
	}
	if err := skipSyncs(); err != nil {
		t.Skipf("this system allows no seccomp filter: %v", err)
	}
	if refusal != nil {
		t.Errorf("a sync has reached the system: %v", refusal)
	}
	if syscall.Close(-1) == nil {
		t.Error("another call is skipped too")
	}
}
