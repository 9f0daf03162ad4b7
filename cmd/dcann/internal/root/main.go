// Package root implements the root command of dcann. root.go and servers_unix.go list the registry commands. apps*.go list the
// application commands, which the build tag "registry" leaves out. Tests of the whole program are in cmd/dcann/clitest.
package root

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// Main runs dcann with this process's arguments, and exits. packagedVersion is the version that a packager has set, if any.
func Main(packagedVersion string) {
	version = packagedVersion
	keepFilesPrivate()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// Restore the default signal action after a second, so that another signal ends a hung shutdown. The delay is needed because
	// one stop request can arrive twice: once through the process group, and once forwarded by timeout(1) or a start script.
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, stop) })
	os.Exit(Run(ctx, time.Now, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}
