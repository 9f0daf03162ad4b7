//go:build unix

package service

import (
	"os"
	"syscall"
)

// ownerOf returns the user id of a file's owner.
func ownerOf(info os.FileInfo) int {
	if has, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(has.Uid)
	}
	return os.Geteuid()
}

func descriptorLimit() (uint64, error) {
	var limit syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	return uint64(limit.Cur), err
}
