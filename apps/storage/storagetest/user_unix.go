//go:build e2e && unix

package storagetest

import (
	"os"
	"os/exec"
	"syscall"
)

// dropRoot makes cmd run as the user "nobody" if the test runs as root, because PostgreSQL refuses to run as root. It also makes
// that user the owner of cmd.Dir.
func dropRoot(cmd *exec.Cmd) error {
	if os.Geteuid() != 0 {
		return nil
	}
	const nobody = 65534
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return os.Chown(cmd.Dir, nobody, nobody)
}
