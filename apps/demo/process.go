package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// minFree is the value of --min-free for the demo's nodes.
const minFree = "32MiB"

// process is a server that runs as a child process of this same binary. If the config field is set, it is a registry node that
// runs "dcann serve". Otherwise the args field is the whole command line, for example of a resolver or a gate.
type process struct {
	name   string
	config string // path of its node.yaml
	ready  string // path of its ready file
	log    string // path of its log file
	env    []string
	args   []string // additional arguments

	url   string // set once the server is ready
	cmd   *exec.Cmd
	ended chan struct{} // closed when the process has ended
}

func (n *process) command() (args []string) {
	if n.config != "" {
		args = []string{"serve", "--config", n.config, "--ready-file", n.ready, "--min-free", minFree}
	}
	return append(args, n.args...)
}

// start starts the process. On Linux the child exits when the demo does, even if the demo is killed.
func (n *process) start() error {
	executable, err := os.Executable()
	if err != nil {
		return err
	}
	log, err := os.OpenFile(n.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()

	cmd := exec.Command(executable, n.command()...)
	cmd.Args[0] = "dcann" // the process is named "dcann" whatever this binary's file name is
	cmd.Env = n.env
	cmd.Stderr = log
	endWithParent(cmd)

	started := make(chan error)
	ended := make(chan struct{})
	go func() {
		// The kernel ends the child when the thread that started the child exits, so that thread must live as long as the child.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait()
			close(ended)
		}
	}()
	if err := <-started; err != nil {
		return err
	}
	n.cmd = cmd
	n.ended = ended
	return nil
}

// The method wait blocks until the server has written its ready file, and then sets n.url.
func (n *process) wait(ctx context.Context) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		case <-n.ended:
			return n.why()
		}

		text, err := os.ReadFile(n.ready)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}

		var r server.Addresses
		if err := wire.Decode(text, &r); err != nil {
			return err
		}
		n.url = r.HTTP
		return nil
	}
}

// Exit codes of dcann, as documented in the manual.
const (
	exitUsage       = 2
	exitUnavailable = 3
)

// The "why" method returns the last log line of an exited process as an error. The error's kind matches the exit code.
func (n *process) why() error {
	text, err := os.ReadFile(n.log)
	if err != nil {
		return err
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	err = fmt.Errorf("%s ended: %s", n.name, strings.TrimPrefix(lines[len(lines)-1], "dcann: "))
	if n.config != "" {
		err = fmt.Errorf("node %w", err)
	}

	switch n.cmd.ProcessState.ExitCode() {
	case exitUsage:
		return errtag.Usage(err)
	case exitUnavailable:
		return registry.Errorf(registry.Unavailable, "%v", err)
	}
	return err
}

// The method signal sends s to the process, and waits for the process to exit. It kills the process if the timeout expires.
func (n *process) signal(s os.Signal, timeout time.Duration) {
	if n.cmd == nil {
		return
	}
	_ = n.cmd.Process.Signal(s)
	select {
	case <-n.ended:
	case <-time.After(timeout):
		_ = n.cmd.Process.Kill()
		<-n.ended
	}
}

// kill kills the process at once, without a clean shutdown.
func (n *process) kill() error {
	n.signal(syscall.SIGKILL, time.Minute)
	return os.Remove(n.ready) // a killed node cannot remove its own ready file
}

func (n *process) running() bool {
	if n.cmd == nil {
		return false
	}
	select {
	case <-n.ended:
		return false
	default:
		return true
	}
}
