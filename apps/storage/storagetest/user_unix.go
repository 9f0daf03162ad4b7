//go:build e2e && unix

package storagetest

import (
	"os"
	"os/exec"
	"syscall"
)

// dropRoot lets cmd run as the user nobody, who gets its directory, if the test runs as root. PostgreSQL refuses root.
func dropRoot(cmd *exec.Cmd) error {
	if os.Geteuid() != 0 {
		return nil
	}
	const nobody = 65534
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return os.Chown(cmd.Dir, nobody, nobody)
}
