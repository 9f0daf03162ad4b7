//go:build unix

package root

import (
	"syscall"
)

// keepFilesPrivate sets the umask, so that other users cannot read the files that a registry or a wallet creates.
func keepFilesPrivate() { syscall.Umask(0o077) }
