package proc

import (
	"context"
	"errors"
	"os/exec"
	"testing"
	"time"
)

// Start launches cmd, and kills the process when the test ends. If the test fails, the end of the process's output is logged.
func Start(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p, err := Launch(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(p.Describe())
		}
		p.Close()
	})
	return p
}

// Run runs cmd until it exits. The test fails if cmd does not start or hangs, but not for a non-zero exit code.
func Run(t testing.TB, cmd *exec.Cmd) Result {
	t.Helper()
	ctx := context.Background() // t.Context is already cancelled when t's cleanups run
	// Kill a hung command just before "go test" times out, because that timeout would not show the command's output.
	if t, ok := t.(*testing.T); ok {
		if deadline, ok := t.Deadline(); ok {
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadlineCause(ctx, deadline.Add(-5*time.Second), errors.New("it has not ended in the test's time"))
			defer cancel()
		}
	}

	r, err := Exec(ctx, cmd)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Output is like Run, but returns the standard output, and fails the test on a non-zero exit code.
func Output(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	r := Run(t, cmd)
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	return r.Stdout
}
