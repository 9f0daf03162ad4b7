package proc

import (
	"context"
	"fmt"
	"os/exec"
)

// A Result holds the output and exit code of a finished command. Stdout or Stderr is empty if the caller redirected that stream.
type Result struct {
	Stdout, Stderr string
	Code           int // -1 if a signal ended the process

	command string
}

// Err returns nil if the exit code is 0, and otherwise an error with the command and the end of its output.
func (r Result) Err() error {
	if r.Code == 0 {
		return nil
	}
	return fmt.Errorf("%s: exit code %d\n%s%s", r.command, r.Code, tail(r.Stdout), tail(r.Stderr))
}

// Exec runs cmd until it exits, and then kills any remaining descendants. It returns an error only if cmd does not start or ctx
// is done first. For a non-zero exit code, see Result.Err.
func Exec(ctx context.Context, cmd *exec.Cmd) (Result, error) {
	stdout, err := newLog()
	if err != nil {
		return Result{}, err
	}
	defer stdout.Close()
	if cmd.Stdout == nil {
		cmd.Stdout = stdout
	}

	p, err := Launch(cmd)
	if err != nil {
		return Result{}, err
	}
	defer p.log.Close()
	select {
	case <-p.done:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	p.Close()

	r := Result{Stdout: read(stdout), Stderr: p.CapturedOutput(), Code: cmd.ProcessState.ExitCode(), command: commandLine(cmd)}
	if err != nil {
		return r, fmt.Errorf("%s: %w\n%s%s", r.command, err, tail(r.Stdout), tail(r.Stderr))
	}
	return r, nil
}

// ExecOutput is like Exec, but returns the standard output, and treats a non-zero exit code as an error.
func ExecOutput(ctx context.Context, cmd *exec.Cmd) (string, error) {
	r, err := Exec(ctx, cmd)
	if err == nil {
		err = r.Err()
	}
	return r.Stdout, err
}
