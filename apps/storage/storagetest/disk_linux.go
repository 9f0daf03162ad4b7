//go:build e2e

package storagetest

import (
	"runtime"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// MountSmallDisk returns a directory on a 16 MiB tmpfs. Only the calling goroutine can see that file system, because it is
// mounted in a private mount namespace of the goroutine's thread.
func MountSmallDisk(t testing.TB) string {
	t.Helper()
	testkit.FailUnlessRoot(t)
	dir := t.TempDir()
	runtime.LockOSThread() // the thread is never unlocked, so that no other goroutine reuses it
	Must(t, syscall.Unshare(syscall.CLONE_NEWNS))
	Must(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	Must(t, syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=16m"))
	t.Cleanup(func() { Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return dir
}
