//go:build !unix

package fileowner

import (
	"io/fs"
	"os"
)

const noFollow = 0

func isWritable(string) bool { return true }

func idsOf(fs.FileInfo) ids { return ids{uid: os.Geteuid()} }
