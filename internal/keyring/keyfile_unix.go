//go:build unix

package keyring

import (
	"io/fs"
	"os"
	"syscall"
)

// othersHaveAccess reports whether the mode of a key's file lets other users at it.
func othersHaveAccess(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return tooOpen(info.Mode(), ok && stat.Uid == 0 && os.Geteuid() != 0)
}

// tooOpen lets the group read a key that root has provided for another user, as PostgreSQL does. Kubernetes has no other
// way to hand a secret to a process that is not root.
func tooOpen(mode fs.FileMode, providedByRoot bool) bool {
	if providedByRoot {
		return mode&0o037 != 0
	}
	return mode&0o077 != 0
}
