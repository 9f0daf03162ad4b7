package storagetest

import (
	"cmp"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
)

// SmallDisk returns a directory on a file system of 16 MiB. Only the calling goroutine sees that file system, by
// way of a mount namespace that ends with it.
func SmallDisk(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	runtime.LockOSThread() // never unlocked, so that the thread is not used again
	Need(t, "a full disk", "run the test as root", syscall.Unshare(syscall.CLONE_NEWNS))
	Must(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	Must(t, syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=16m"))
	t.Cleanup(func() { Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return dir
}

// dropRoot lets cmd run as the user nobody, who gets its directory, if the test runs as root. PostgreSQL refuses root.
func dropRoot(cmd *exec.Cmd) error {
	if os.Geteuid() != 0 {
		return nil
	}
	const nobody = 65534
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return os.Chown(cmd.Dir, nobody, nobody)
}

// dieWithParent ends the server also if the test is killed.
func dieWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}

// ownGroup makes cmd the leader of a new process group.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Setpgid = true
}
