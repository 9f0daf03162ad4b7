//go:build unix

package gatecmd

import "syscall"

// sameDisk reports whether two directories are known to be on one file system.
func sameDisk(a, b string) bool {
	var first, second syscall.Stat_t
	return syscall.Stat(a, &first) == nil && syscall.Stat(b, &second) == nil && first.Dev == second.Dev
}
