//go:build e2e

package clitest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// TestNodeNotifiesServiceManager starts a node as systemd does, and checks the messages that it sends.
func TestNodeNotifiesServiceManager(t *testing.T) {
	t.Parallel()
	dir := testkit.SocketDir(t)
	address := &net.UnixAddr{Name: filepath.Join(dir, "notify"), Net: "unixgram"}
	manager, err := net.ListenUnixgram(address.Net, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { manager.Close() })
	if err := manager.SetReadDeadline(time.Now().Add(waitTimeout)); err != nil {
		t.Fatal(err)
	}

	ready := filepath.Join(dir, "ready")
	cmd := exec.Command("dcann", "serve", "--dev", "--data", filepath.Join(dir, "d"), "--http", "127.0.0.1:0",
		"--min-free", "1048576", "--ready-file", ready)
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+address.Name, "WATCHDOG_USEC=90000")
	node := proc.Start(t, cmd)

	var output []string

	// awaitMessage reads the node's messages until one contains the wanted line.
	awaitMessage := func(want string) {
		t.Helper()
		buf := make([]byte, 4096)
		for {
			n, err := manager.Read(buf)
			if err != nil {
				t.Fatalf("no %s: %v; the node said %q", want, err, output)
			}
			output = append(output, string(buf[:n]))
			for line := range strings.Lines(string(buf[:n])) {
				if strings.TrimSpace(line) == want {
					return
				}
			}
		}
	}

	awaitMessage("READY=1")
	if _, err := os.Stat(ready); err != nil {
		t.Errorf("at READY=1: %v: expected the ready file to exist", err)
	}

	for range 3 {
		awaitMessage("WATCHDOG=1")
	}

	node.Signal(syscall.SIGTERM)
	awaitMessage("STOPPING=1")
	if code := node.WaitForExitCode(); code != program.ExitOK {
		t.Fatalf("exit code %d after SIGTERM: expected 0", code)
	}

	for _, text := range output {
		if strings.Contains(text, "STOPPING=1") && text != output[len(output)-1] {
			t.Errorf("the messages are %q: expected STOPPING=1 only at the end", output)
		}
	}
}

// If the node started without reaching the service manager, the service manager would wait in vain for the ready message.
func TestNodeRefusesToStartIfNotifySocketIsMissing(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("dcann", "serve", "--dev", "--data", filepath.Join(t.TempDir(), "d"))
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+filepath.Join(t.TempDir(), "none"))
	if r := proc.Run(t, cmd); r.Code != program.ExitUsage || !strings.Contains(r.Stderr, "NOTIFY_SOCKET") {
		t.Fatalf("exit code %d: expected %d, and what is wrong: %s", r.Code, program.ExitUsage, r.Stderr)
	}
}
