// Package root is the root command of dcann. root.go and servers_unix.go list the registry's commands, and apps*.go the
// applications', which the build tag registry leaves out. The tests of the whole program are in cmd/dcann/clitest.
package root

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// Main runs the command line of this process, and exits. packaged is the version that a packager has set, or empty.
func Main(packaged string) {
	version = packaged
	keepFilesPrivate()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// A later signal has its default action, and so ends a shutdown that hangs. One stop can arrive twice, as when timeout or a
	// start script passes on a signal that its whole process group has got.
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, stop) })
	os.Exit(Run(ctx, time.Now, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}
