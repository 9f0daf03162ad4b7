// Package proc runs child processes for tests and for the programs in scripts/e2e and scripts/.
//
// On Unix, a child and all its descendants are killed when the caller exits, even by a timeout, a panic or SIGKILL. Only a
// descendant that leaves its process group escapes. Tests call Start, Run and Output. Programs without a testing.TB call Launch,
// Exec and ExecOutput.
package proc

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// A Process is a started command. Its methods may be called concurrently.
type Process struct {
	cmd   *exec.Cmd
	log   *os.File
	done  chan struct{}
	close func()
}

// Launch starts cmd. If cmd.Stdout or cmd.Stderr is nil, that stream is captured for Process.CapturedOutput. The caller must call
// Close.
func Launch(cmd *exec.Cmd) (*Process, error) {
	log, err := newLog()
	if err != nil {
		return nil, err
	}
	if cmd.Stdout == nil {
		cmd.Stdout = log
	}
	if cmd.Stderr == nil {
		cmd.Stderr = log
	}
	if cmd.WaitDelay == 0 {
		cmd.WaitDelay = testkit.WaitTimeout // a descendant may keep a pipe open
	}

	killGroup, err := startInGroup(cmd)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", cmd.Path, err), log.Close())
	}

	p := &Process{cmd: cmd, log: log, done: make(chan struct{})}
	go func() {
		_ = cmd.Wait()
		close(p.done)
	}()
	p.close = sync.OnceFunc(func() {
		p.Signal(os.Kill)
		killGroup()
		<-p.done
	})
	return p, nil
}

// LaunchWithLog is like Launch, but appends the output to the file at logPath, so that all runs of a restarted server share one
// file. CapturedOutput and Describe do not show that output.
func LaunchWithLog(cmd *exec.Cmd, logPath string) (*Process, error) {
	log, err := os.OpenFile(logPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()

	cmd.Stdout = log
	cmd.Stderr = log
	return Launch(cmd)
}

// Close kills the process and its descendants, and waits for the process. The log can still be read.
func (p *Process) Close() { p.close() }

func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Signal sends a signal to the process, but not to its descendants. It does nothing if the process has exited.
func (p *Process) Signal(signal os.Signal) { _ = p.cmd.Process.Signal(signal) }

// Done returns a channel that is closed when the process has ended. The command's ProcessState is set by then.
func (p *Process) Done() <-chan struct{} { return p.done }

// WaitForExitCode waits for the process to exit, and returns its exit code, or -1 if a signal killed it. A process that is still
// running after testkit.WaitTimeout is killed.
func (p *Process) WaitForExitCode() int {
	select {
	case <-p.done:
	case <-time.After(testkit.WaitTimeout):
		fmt.Fprintf(p.log, "\nkilled: it did not end within %v\n", testkit.WaitTimeout)
		p.Close()
	}
	return p.cmd.ProcessState.ExitCode()
}

// SignalAndWait sends a signal, and then calls WaitForExitCode.
func (p *Process) SignalAndWait(signal os.Signal) int {
	p.Signal(signal)
	return p.WaitForExitCode()
}

// awaitTimeout is only a guard against hangs. On a busy machine, an interpreter can take minutes to load a server.
const awaitTimeout = 8 * time.Minute

// AwaitCondition polls ready() until it returns nil. It gives up when the process exits, ctx is done, or 8 minutes have passed.
// The error then includes the end of the process's output.
func (p *Process) AwaitCondition(ctx context.Context, ready func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-p.done:
			cancel()
		case <-ctx.Done():
		}
	}()

	var last error
	// Try once more, in case the process became ready just before it exited.
	if testkit.PollUntilOK(ctx, awaitTimeout, ready) != nil {
		last = ready()
	}
	if last != nil {
		return fmt.Errorf("%w\n%s", last, p.Describe())
	}
	return nil
}

// CapturedOutput returns the process's captured output so far.
func (p *Process) CapturedOutput() string { return read(p.log) }

// Describe describes the process for a failure message: its command line, its state and the end of its output.
func (p *Process) Describe() string {
	state := "still runs"
	select {
	case <-p.done:
		state = "ended with " + p.cmd.ProcessState.String()
	default:
	}
	return fmt.Sprintf("%s %s. The end of its log:\n%s", commandLine(p.cmd), state, tail(p.CapturedOutput()))
}

func commandLine(cmd *exec.Cmd) string {
	return fmt.Sprintf("%.300s", strings.Join(append([]string{filepath.Base(cmd.Path)}, cmd.Args[1:]...), " "))
}
