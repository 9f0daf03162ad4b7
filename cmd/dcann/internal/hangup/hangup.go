// Package hangup keeps SIGHUP from killing a server that is still starting, for example when a certificate renewal coincides with
// a restart.
//
// The program's other packages take tens of milliseconds to initialise, so catching the signal in main would be too late. Go
// initialises this package before nearly all of them. Adding imports here would delay its initialisation.
package hangup

import (
	"os"
	"os/signal"
	"syscall"
)

// The channel "caught" is never read, because a server that is starting has nothing to reload.
var caught = make(chan os.Signal, 1)

func init() { signal.Notify(caught, syscall.SIGHUP) }

// RestoreExitOnSIGHUP restores the default action of SIGHUP, which ends the process. Every command except the servers calls it.
func RestoreExitOnSIGHUP() { signal.Stop(caught) }
