//go:build !e2e

package testkit

import (
	"errors"
	"syscall"
	"testing"
)

// The kernel would refuse to sync the descriptor -1. If the calls succeed, the seccomp filter must have skipped them.
func TestFsyncIsSkippedWithoutE2ETag(t *testing.T) {
	refusal := errors.Join(syscall.Fsync(-1), syscall.Fdatasync(-1))
	if benchmarking() {
		if refusal == nil {
			t.Error("syncing -1 succeeded, want an error: benchmarks must really sync")
		}
		return
	}
	if err := skipSyncs(); err != nil {
		t.Skipf("this system allows no seccomp filter: %v", err)
	}
	if refusal != nil {
		t.Errorf("syncing -1: got %v, want the call to be skipped", refusal)
	}
	if syscall.Close(-1) == nil {
		t.Error("Close(-1) succeeded, want an error: only syncs may be skipped")
	}
}
