// Package server runs every server of dcann as a process: signals, reload, systemd, the ready file, memory, and a shutdown that
// cannot hang. It knows no command line.
//
// Start reading at [Run]. A node is a [Server] itself, and each other server is an [HTTP] with its own [Parts].
package server

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/errtag"
)

// Server is an open server.
type Server interface {
	// Run serves until ctx is done, then drains, and returns nil. It returns earlier if the server fails or has finished its work.
	Run(ctx context.Context) error
	// Close is called when Run has returned.
	Close() error
	// Ready is closed when the ready file may be written.
	Ready() <-chan struct{}
	// Broken is closed when the server has failed for good. Run should then return.
	Broken() <-chan struct{}
	// Alive returns an error, or blocks, while the server hangs.
	Alive(context.Context) error
	// Reload makes the server look for new certificates. It does not wait.
	Reload()
	Addresses() Addresses
}

// Process describes the process of a server.
type Process struct {
	Name, Version string
	Env           map[string]string // has the variables of systemd and of the Go runtime
	Log           *slog.Logger
	ReadyFile     string // a path, or ""

	// At a stop, the server drains for Delay, and then gives the requests under way Grace to end.
	Delay, Grace time.Duration

	Ballast      int   // how many bytes of garbage it may make between two collections, beyond Go's own choice
	WaitsForDisk bool  // its requests read from a large store, so it needs more threads than a small machine has processors
	MemoryLimit  int64 // Run sets it before it opens the server; 0 if there is none

	Watched      bool // systemd waits for its messages: it must not start if it cannot send them, and ends sooner if broken
	ReportsEarly bool // it sends READY=1 as soon as it is open, and not with the ready file

	OnReady func(Addresses) // is called once the ready file is written
	Exit    func()          // ends the process
}

// How much longer than its settings say a server may take to end: if it is broken and Watched, and otherwise.
const (
	brokenGrace = 10 * time.Second
	stopGrace   = 35 * time.Second
)

// Run opens a server, runs it until ctx is done or it ends by itself, and closes it. If that hangs, Run calls p.Exit.
// open must call p.ClearReadyFile once it has locked its directory. Before that, the file may be a running server's.
func Run(ctx context.Context, p *Process, open func(context.Context) (Server, error)) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // never undone: SIGHUP must not end a server that is stopping either
	manager, err := newNotifier(p.Env)
	if err != nil && p.Watched {
		return errtag.UsageError{Err: err}
	}
	defer manager.Close()
	p.MemoryLimit = p.limitMemory()
	defer runtime.KeepAlive(p.ballast())

	var work sync.WaitGroup
	defer work.Wait()
	ended := make(chan struct{})
	defer close(ended)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	limit := p.Delay + p.Grace + stopGrace
	work.Go(func() { p.exitIfHung(ctx, ctx.Done(), limit, ended) })
	work.Go(func() { manager.Starting(ctx) })

	manager.Send("STATUS=opening the data")
	s, err := open(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil // stopped before it was open
	case err != nil:
		return err
	}
	brokenLimit := limit // an auditor that ends with a finding still flushes its state
	if p.Watched {
		brokenLimit = p.Grace + brokenGrace
	}
	work.Go(func() { p.exitIfHung(ctx, s.Broken(), brokenLimit, ended) })

	var supervision sync.WaitGroup
	var unannounced error
	supervision.Go(func() { manager.Live(ctx, s.Alive) })
	supervision.Go(func() {
		unannounced = p.supervise(ctx, s, manager, hangups)
		stop(unannounced) // after an error, nobody would learn that the server is ready
		manager.Send("STOPPING=1\nSTATUS=stopping")
	})

	err = s.Run(ctx)
	stop(err)
	supervision.Wait()
	err = errors.Join(err, unannounced, removeReadyFile(p.ReadyFile))
	return errors.Join(err, s.Close())
}

// supervise announces the server when it is ready, and passes each SIGHUP on, until ctx is done.
func (p *Process) supervise(ctx context.Context, s Server, manager *notifier, hangups <-chan os.Signal) error {
	if p.ReportsEarly {
		manager.Ready(s.Addresses().HTTP)
	} else {
		manager.Send("STATUS=waiting until the " + p.Name + " can serve")
	}

	for ready := s.Ready(); ; {
		select {
		case <-ctx.Done():
			return nil
		case hangup := <-hangups:
			p.Log.Info("reloading", "signal", hangup.String())
			s.Reload()
		case <-ready:
			ready = nil
			p.overlapDiskWaits() // not earlier: more threads slow down the loading of the state
			addresses := s.Addresses()
			if err := addresses.Write(p.ReadyFile); err != nil {
				return err
			}
			p.OnReady(addresses)
			manager.Ready(addresses.HTTP)
		}
	}
}

// exitIfHung ends the process unless the server has ended within limit after begun. All that it has acknowledged is on disk.
func (p *Process) exitIfHung(ctx context.Context, begun <-chan struct{}, limit time.Duration, ended <-chan struct{}) {
	select {
	case <-begun:
	case <-ended:
	}

	select {
	case <-time.After(limit):
		p.Log.Error("the server cannot shut down, most likely because its disk hangs: the process is ended",
			"stopped_by", context.Cause(ctx)) // the command no longer prints it
		p.Exit()
	case <-ended:
	}
}
