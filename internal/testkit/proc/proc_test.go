//go:build unix

package proc

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

func shell(script string) *exec.Cmd { return exec.Command("/bin/sh", "-c", script) }

// The test re-executes itself as a parent whose child and grandchild inherit a pipe. The pipe reaches EOF only when all three
// have exited.
func TestDescendantsAreKilledWhenTestProcessExits(t *testing.T) {
	if how := os.Getenv("PROC_TEST_END"); how != "" {
		// The shell survives a SIGTERM to its whole process group, and then starts the grandchild.
		cmd := shell("trap '' TERM; kill 0; sleep 1000 & echo started; wait")
		cmd.Stdout = os.NewFile(3, "pipe")
		Start(t, cmd)
		_, _ = io.Copy(io.Discard, os.Stdin)
		if how == "panic" {
			go panic("as go test does at its timeout, so no cleanup runs")
			select {}
		}
		return
	}
	for _, how := range []string{"return", "panic", "SIGKILL"} {
		t.Run(how, func(t *testing.T) {
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()

			cmd := exec.Command(os.Args[0], "-test.run", "^TestDescendantsAreKilledWhenTestProcessExits$")
			cmd.Env = append(os.Environ(), "PROC_TEST_END="+how)
			cmd.ExtraFiles = []*os.File{w}
			stdin, err := cmd.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}

			parent := Start(t, cmd)
			w.Close()
			lines := bufio.NewReader(r)
			if _, err := lines.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
			if how == "SIGKILL" {
				parent.SignalAndWait(syscall.SIGKILL)
			}

			stdin.Close()
			if _, err := io.Copy(io.Discard, lines); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// The test runs itself as a child, which registers a command and then kills itself.
func TestAtExitRunsAfterSIGKILL(t *testing.T) {
	if file := os.Getenv("PROC_TEST_FILE"); file != "" {
		cancel, err := RunCommandAtExit("touch", file)
		if err != nil {
			t.Fatal(err)
		}
		defer cancel()
		if _, err := os.Stat(file); err == nil {
			t.Fatal("the command ran too early")
		}
		_ = syscall.Kill(0, syscall.SIGKILL) // kills the process group that Run created
		select {}
	}

	file := t.TempDir() + "/ran"
	cmd := exec.Command(os.Args[0], "-test.run", "^TestAtExitRunsAfterSIGKILL$")
	cmd.Env = append(os.Environ(), "PROC_TEST_FILE="+file)
	if r := Run(t, cmd); r.Code != -1 {
		t.Fatalf("got %+v, want an end by a signal", r)
	}
	testkit.RetryUntilOK(t, func() error { return os.Remove(file) })
}

func TestRunReturnsOutputAndExitCode(t *testing.T) {
	// The background sleep inherits the output streams. Run must not wait for it.
	r := Run(t, shell("sleep 1000 & echo out; echo err >&2; exit 3"))
	if r.Stdout != "out\n" || r.Stderr != "err\n" || r.Code != 3 {
		t.Fatalf("Run = %+v, want out, err and exit code 3", r)
	}
	if want := "exit code 3\nout\nerr\n"; !strings.HasSuffix(r.Err().Error(), want) {
		t.Errorf("Err() = %q, want the suffix %q", r.Err(), want)
	}
}

func TestExecStopsWhenContextIsCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Exec(ctx, shell("sleep 1000")); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the end of the context", err)
	}
}

func TestAwaitErrorIncludesOutputOfExitedProcess(t *testing.T) {
	p := Start(t, shell("printf 'no %s' port >&2; exit 4"))
	err := p.AwaitCondition(t.Context(), func() error { return io.EOF })
	if !errors.Is(err, io.EOF) || !strings.Contains(err.Error(), "exit status 4") || !strings.HasSuffix(err.Error(), "no port") {
		t.Errorf("got %v, want the last error, the exit status and the log", err)
	}
}

func TestLogFileIncludesOutputOfEveryRun(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	for _, script := range []string{"echo first", "echo second >&2"} {
		p, err := LaunchWithLog(shell(script), path)
		if err != nil {
			t.Fatal(err)
		}
		p.WaitForExitCode()
		p.Close()
	}

	if text, err := os.ReadFile(path); err != nil || string(text) != "first\nsecond\n" {
		t.Errorf("the log has %q (%v), want the lines of both runs", text, err)
	}
}
