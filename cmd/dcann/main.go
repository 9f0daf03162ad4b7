// Command dcann is the whole of DCANN in one binary: a registry node, a person's wallet, the tools of
// organisations and operators, and a demonstration of them all.
//
// This package holds main and the root command. The commands are in internal, in one package for each audience or
// server. root.go and servers_unix.go list them all. What they share is in internal/cli.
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
