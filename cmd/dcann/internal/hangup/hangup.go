// Package hangup keeps SIGHUP from ending a server that has only just started, as when a certificate's renewal meets a restart.
//
// The program's other packages take tens of milliseconds to initialise, so main would be too late. Go initialises this package
// before nearly all of them, as long as it imports nothing more.
package hangup

import (
	"os"
	"os/signal"
	"syscall"
)

// caught is never read: a server that is starting has nothing to reload.
var caught = make(chan os.Signal, 1)

func init() { signal.Notify(caught, syscall.SIGHUP) }

// Release lets SIGHUP end the process again. Every command but a server calls it.
func Release() { signal.Stop(caught) }
