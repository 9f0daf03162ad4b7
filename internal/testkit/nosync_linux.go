//go:build !e2e

package testkit

import (
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// For speed, tests without the e2e tag skip fsync. E2E tests, benchmarks and other programs still sync.
func init() {
	if testing.Testing() && !benchmarking() {
		_ = skipSyncs() // without seccomp the tests just take longer
	}
}

// skipSyncs makes fsync and fdatasync succeed at once, in this process and its children.
func skipSyncs() error {
	const isCall, result = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // load the number of the system call
		{Code: isCall, K: unix.SYS_FSYNC, Jt: 2},
		{Code: isCall, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: result, K: unix.SECCOMP_RET_ALLOW},
		{Code: result, K: unix.SECCOMP_RET_ERRNO}, // errno 0, that is, success
	}

	runtime.LockOSThread() // the prctl and seccomp calls must come from the same thread
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}

	// Apply the filter to all threads, and do not turn on speculation mitigations.
	const flags = unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, err := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(program))); err != 0 {
		return err
	}
	return nil
}
