// Package server manages the process lifecycle of every dcann server: signals, reload, systemd, the ready file, memory limits,
// and a shutdown that cannot hang. It does not depend on the command line.
//
// Start reading at [Run]. A node implements [Server] directly. Every other server is an [HTTP] with its own [Parts].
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

// Server is a server that has been opened, and whose lifecycle Run manages.
type Server interface {
	// Run serves until ctx is done, then drains, and returns nil. It returns earlier if the server fails or has finished its work.
	Run(ctx context.Context) error
	// Close is called when Run has returned.
	Close() error
	// Ready is closed when the ready file may be written.
	Ready() <-chan struct{}
	// Broken is closed when the server has failed permanently. Run should then return.
	Broken() <-chan struct{}
	// CheckLiveness is the watchdog's liveness check. It returns an error, or blocks, while the server is hung.
	CheckLiveness(context.Context) error
	// Reload tells the server to check for new certificates. It does not block.
	Reload()
	Addresses() Addresses
}

// Process holds the process-level settings and hooks with which Run runs a server.
type Process struct {
	Name, Version string
	Env           map[string]string // environment, for the variables of systemd and the Go runtime
	Log           *slog.Logger
	ReadyFile     string // a path, or ""

	// On shutdown, the server drains for the Delay period, and then waits up to the Grace period for in-flight requests.
	Delay, Grace time.Duration

	Ballast int // the size in bytes of a ballast that makes garbage collections rarer
	// WaitsForDisk is true if requests read from a large store. GOMAXPROCS is then raised on small machines.
	WaitsForDisk bool
	MemoryLimit  int64 // in bytes, or 0 for none; set by Run before it opens the server

	// NotifyRequired is true if systemd expects notifications. Startup then fails if they cannot be sent, and a broken server
	// exits sooner.
	NotifyRequired   bool
	NotifyReadyEarly bool // send READY=1 as soon as the server is open, not when the ready file is written

	OnReady func(Addresses) // called once the ready file is written
	Exit    func()          // terminates the process
}

// A shutdown that takes longer than Delay + Grace + stopGrace is considered hung, and the process is terminated. If the server is
// broken and NotifyRequired is set, the limit is Grace + brokenGrace.
const (
	brokenGrace = 10 * time.Second
	stopGrace   = 35 * time.Second
)

// Run opens a server, runs it, and closes it. The server runs until ctx is done, or until it stops by itself. If the shutdown
// hangs, Run calls p.Exit. openServer must call p.ClearReadyFile, but only after locking the directory: until then, the
// ready file may belong to another running server.
func Run(ctx context.Context, p *Process, openServer func(context.Context) (Server, error)) error {
	hangups := make(chan os.Signal, 1)
	// This handler is never removed, so that SIGHUP cannot kill a server during shutdown.
	signal.Notify(hangups, syscall.SIGHUP)
	manager, err := newNotifier(p.Env)
	if err != nil && p.NotifyRequired {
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
	work.Go(func() { manager.ExtendStartupTimeout(ctx) })

	manager.Send("STATUS=opening the data")
	s, err := openServer(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil // the server was stopped while it was opening
	case err != nil:
		return err
	}
	// Unless NotifyRequired is set, a broken server gets the full time to stop. An auditor needs that time to flush its state
	// when it stops because it has found a fault.
	brokenLimit := limit
	if p.NotifyRequired {
		brokenLimit = p.Grace + brokenGrace
	}
	work.Go(func() { p.exitIfHung(ctx, s.Broken(), brokenLimit, ended) })

	var supervision sync.WaitGroup
	var unannounced error
	supervision.Go(func() { manager.PingWatchdog(ctx, s.CheckLiveness) })
	supervision.Go(func() {
		unannounced = p.supervise(ctx, s, manager, hangups)
		// Stop if the ready file could not be written, because nobody would learn that the server is ready.
		stop(unannounced)
		manager.Send("STOPPING=1\nSTATUS=stopping")
	})

	err = s.Run(ctx)
	stop(err)
	supervision.Wait()
	err = errors.Join(err, unannounced, removeReadyFile(p.ReadyFile))
	return errors.Join(err, s.Close())
}

// The method supervise runs until ctx is done. It announces the server when the server is ready, and reloads the server on each
// SIGHUP.
func (p *Process) supervise(ctx context.Context, s Server, manager *notifier, hangups <-chan os.Signal) error {
	if p.NotifyReadyEarly {
		manager.SendReady(s.Addresses().HTTP)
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
			// Raise GOMAXPROCS only once the server is ready, because more threads would slow down loading the state.
			p.overlapDiskWaits()
			addresses := s.Addresses()
			if err := addresses.Write(p.ReadyFile); err != nil {
				return err
			}
			p.OnReady(addresses)
			manager.SendReady(addresses.HTTP)
		}
	}
}

// exitIfHung waits for a shutdown to begin, and terminates the process if the shutdown has not ended within the limit.
// Terminating is safe, because everything that the server has acknowledged is on disk.
func (p *Process) exitIfHung(ctx context.Context, begun <-chan struct{}, limit time.Duration, ended <-chan struct{}) {
	select {
	case <-begun:
	case <-ended:
	}

	select {
	case <-time.After(limit):
		p.Log.Error("the server cannot shut down, most likely because its disk hangs: the process is ended",
			"stopped_by", context.Cause(ctx)) // log the cause now, because the command cannot print it after Exit
		p.Exit()
	case <-ended:
	}
}
