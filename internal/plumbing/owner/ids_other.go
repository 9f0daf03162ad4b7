//go:build !unix

package owner

import (
	"io/fs"
	"os"
)

func idsOf(fs.FileInfo) ids { return ids{uid: os.Geteuid()} }
