//go:build !unix

package owner

import (
	"io/fs"
	"os"
)

const noFollow = 0

func idsOf(fs.FileInfo) ids { return ids{uid: os.Geteuid()} }
