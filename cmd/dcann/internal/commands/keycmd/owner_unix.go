//go:build unix

package keycmd

import (
	"os"
	"syscall"
)

// keepOwner gives a file the owner of the one that it has replaced.
func keepOwner(file string, before os.FileInfo) error {
	if owner, ok := before.Sys().(*syscall.Stat_t); ok && int(owner.Uid) != os.Geteuid() {
		return os.Lchown(file, int(owner.Uid), int(owner.Gid))
	}
	return nil
}
