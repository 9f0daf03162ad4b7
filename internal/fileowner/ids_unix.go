//go:build unix

package fileowner

import (
	"io/fs"
	"os"
	"syscall"
)

const noFollow = syscall.O_NOFOLLOW

func isWritable(path string) bool {
	const writeOK = 2
	return syscall.Access(path, writeOK) == nil
}

func idsOf(info fs.FileInfo) ids {
	if has, ok := info.Sys().(*syscall.Stat_t); ok {
		return ids{int(has.Uid), int(has.Gid), int(has.Nlink)}
	}
	return ids{uid: os.Geteuid()}
}
