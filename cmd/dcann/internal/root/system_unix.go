//go:build unix

package root

import (
	"syscall"
)

// keepFilesPrivate lets other users read neither a registry's files nor a wallet's.
func keepFilesPrivate() { syscall.Umask(0o077) }
