//go:build e2e

package storagetest

import (
	"runtime"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// SmallDisk returns a directory on a file system of 16 MiB. Only the calling goroutine sees that file system, by
// way of a mount namespace that ends with it.
func SmallDisk(t testing.TB) string {
	t.Helper()
	testkit.NeedRoot(t)
	dir := t.TempDir()
	runtime.LockOSThread() // never unlocked, so that the thread is not used again
	Must(t, syscall.Unshare(syscall.CLONE_NEWNS))
	Must(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	Must(t, syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=16m"))
	t.Cleanup(func() { Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return dir
}
