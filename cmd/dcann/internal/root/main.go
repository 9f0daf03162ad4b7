// Package root is the root command of dcann. root.go and servers_unix.go list all commands.
//
// Its tests are those of the whole program. They stand in one package, because each package links the program anew.
package root

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// Main runs the command line of this process, and exits. packaged is the version that a packager has set, or empty.
func Main(packaged string) {
	version = packaged
	keepFilesPrivate()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// After the first signal the default action is back, so a second signal ends a shutdown that hangs.
	context.AfterFunc(ctx, stop)
	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}
