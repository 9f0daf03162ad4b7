//go:build e2e

package clitest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// The timeout(1) command signals both its child and its process group, so a server can receive the signal twice.
func TestDuplicateSIGTERMStillShutsDownGracefully(t *testing.T) {
	t.Parallel()
	node := startNode(t, t.TempDir(), "--shutdown-delay", "2s")
	testkit.RetryUntilOK(t, func() error { return checkResponse(node.client.Base()+"/readyz", "^200", 0) })

	node.Signal(syscall.SIGTERM)
	testkit.RetryUntilOK(t, func() error { return checkResponse(node.client.Base()+"/readyz", "^503", 0) })
	if code := node.stop(syscall.SIGTERM); code != 0 {
		t.Errorf("the exit code is %d, want 0", code)
	}
}

func TestDelayedSecondSIGTERMAbortsGracefulShutdown(t *testing.T) {
	t.Parallel()
	node := startNode(t, t.TempDir(), "--shutdown-delay", "1m")
	testkit.RetryUntilOK(t, func() error { return checkResponse(node.client.Base()+"/readyz", "^200", 0) })

	testkit.Eventually(t, "the node has ended", func() bool {
		node.Signal(syscall.SIGTERM)
		return checkResponse(node.client.Base()+"/readyz", "^(200|503)", 0) != nil
	})
	if code := node.stop(syscall.SIGTERM); code != -1 {
		t.Errorf("the exit code is %d, want an end by the signal", code)
	}
}

// Each command's first file is a named pipe, so the signal arrives while the command is blocked reading it.
func TestSIGHUPAtStartupKillsCommandsButNotServers(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]int{"serve --config": 2, "resolver --config": 2, "gate --config": 2, "key show": -1} {
		pipe := filepath.Join(t.TempDir(), "pipe")
		rogue.Must(0, syscall.Mkfifo(pipe, 0o600))
		p := proc.Start(t, exec.Command("dcann", append(strings.Fields(line), pipe)...))

		w := rogue.Must(os.OpenFile(pipe, os.O_WRONLY, 0))
		p.Signal(syscall.SIGHUP)
		if want != -1 {
			_, _ = w.WriteString("no-such-setting: 1\n") // the write fails if the signal killed the server
			w.Close()
		}
		if got := p.SignalAndWait(syscall.Signal(0)); got != want {
			t.Errorf("dcann %s: the exit code is %d, want %d: %s", line, got, want, p.CapturedOutput())
		}
		w.Close()
	}
}
