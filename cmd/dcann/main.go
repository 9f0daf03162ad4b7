// Command dcann is the whole of DCANN in one binary: a registry node, a person's wallet, the tools of
// organisations and operators, and a demonstration of them all.
//
// Each family of commands has a file here with its newXCommand functions, or a package in internal: serve
// runs a node, operator has the commands of those who run a registry, demo tells the story, bench makes load.
// root.go and servers_unix.go list all families. What they share is in internal/cli.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	keepFilesPrivate()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// After the first signal the default action is back, so a second signal ends a shutdown that hangs.
	context.AfterFunc(ctx, stop)
	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}
