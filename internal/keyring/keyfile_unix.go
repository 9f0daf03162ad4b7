//go:build unix

package keyring

import (
	"io/fs"
	"os"
	"syscall"
)

// othersHaveAccess reports whether a key file's mode gives other users access to it.
func othersHaveAccess(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return tooOpen(info.Mode(), ok && stat.Uid == 0 && os.Geteuid() != 0)
}

// tooOpen reports whether a key file's mode is too permissive. Like PostgreSQL, it allows group read access if root owns the file
// and the process is not root. Kubernetes has no other way to hand a secret to a non-root process.
func tooOpen(mode fs.FileMode, providedByRoot bool) bool {
	if providedByRoot {
		return mode&0o037 != 0
	}
	return mode&0o077 != 0
}
