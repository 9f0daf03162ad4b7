// Package disk reads the free space of a file system, for the stores that use local files.
package disk

import (
	"os"
	"syscall"
)

// FreeAndTotalBytes returns the free and the total bytes of f's file system, or zeros if they are unknown.
func FreeAndTotalBytes(f *os.File) (free, total int64) {
	var stat syscall.Statfs_t
	if syscall.Fstatfs(int(f.Fd()), &stat) != nil {
		return 0, 0
	}
	return int64(stat.Bavail) * int64(stat.Bsize), int64(stat.Blocks) * int64(stat.Bsize)
}
