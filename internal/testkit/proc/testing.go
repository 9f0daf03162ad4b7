package proc

import (
	"context"
	"errors"
	"os/exec"
	"testing"
	"time"
)

// Start launches cmd for the rest of the test. If the test fails, it shows the end of the process's log.
func Start(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p, err := Launch(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(p.Report())
		}
		p.Close()
	})
	return p
}

// Run runs cmd to its end. The test fails if cmd does not start or hangs, but not for an exit code.
func Run(t testing.TB, cmd *exec.Cmd) Result {
	t.Helper()
	ctx := context.Background() // t.Context has ended when the cleanups of t run
	// A command that hangs is ended just before go test's timeout, which would not show its output.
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

// Output is Run for a command that must exit with 0. It returns the standard output.
func Output(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	r := Run(t, cmd)
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	return r.Stdout
}
