//go:build unix

package proc

import (
	"cmp"
	"os/exec"
	"syscall"
)

// startInGroup starts cmd in a new process group, and returns a function that kills the group.
//
// The group leader is a shell that reads from a pipe. Only this process holds the pipe's other end. When this process exits for
// any reason, the pipe closes, and the shell kills the group. While the shell lives, the group's ID cannot be reused. Linux's
// parent-death signal is not used, because it reaches neither grandchildren nor servers that change their user.
func startInGroup(cmd *exec.Cmd) (kill func(), err error) {
	leader := exec.Command("/bin/sh", "-c", "trap '' HUP INT QUIT TERM USR1 WINCH; echo; read _; kill -s KILL 0")
	leader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := leader.StdinPipe(); err != nil {
		return nil, err
	}
	trapped, err := leader.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := leader.Start(); err != nil {
		return nil, err
	}
	kill = func() {
		_ = syscall.Kill(-leader.Process.Pid, syscall.SIGKILL)
		_ = leader.Wait()
	}

	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Setpgid = true
	cmd.SysProcAttr.Pgid = leader.Process.Pid
	// Some servers signal their whole process group. The shell prints a line once it ignores such signals, so wait for that line
	// before starting cmd.
	_, err = trapped.Read(make([]byte, 1))
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		kill()
		return nil, err
	}
	return kill, nil
}

// RunCommandAtExit runs a command after this process exits, even if SIGKILL ends the process. The returned function cancels the
// command. Use RunCommandAtExit to undo anything that would keep a killed child from exiting, such as a frozen disk.
func RunCommandAtExit(command ...string) (cancel func(), err error) {
	waiter := exec.Command("/bin/sh", append([]string{"-c", `read _; exec "$@"`, "sh"}, command...)...)
	// Give the waiter its own process group, so that it survives a signal to the caller's group.
	waiter.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := waiter.StdinPipe(); err != nil {
		return nil, err
	}
	if err := waiter.Start(); err != nil {
		return nil, err
	}
	return func() {
		_ = waiter.Process.Kill()
		_ = waiter.Wait()
	}, nil
}
