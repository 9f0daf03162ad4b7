package storagetest

import (
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// start runs a server until the test ends, and returns once ready succeeds. The result ends it earlier.
func start(t testing.TB, cmd *exec.Cmd, stop os.Signal, ready func(context.Context) error) (end func(os.Signal)) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	Must(t, err)
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	dieWithParent(cmd)
	Must(t, cmd.Start())
	running, ended := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		ended()
		close(done)
	}()
	end = func(how os.Signal) {
		_ = cmd.Process.Signal(how)
		<-done
	}
	t.Cleanup(func() {
		end(stop)
		if t.Failed() {
			out, _ := os.ReadFile(log.Name())
			t.Logf("%s ended with %v. The end of its log:\n%s", cmd.Path, cmd.ProcessState, out[max(0, len(out)-4000):])
		}
	})
	err = testkit.Poll(running, 4*time.Minute, func() error {
		attempt, cancel := context.WithTimeout(running, 20*time.Second)
		defer cancel()
		return ready(attempt)
	})
	if err != nil {
		t.Fatalf("%s did not start: %v", cmd.Path, err)
	}
	return end
}

func notShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("SKIPPED with -short: this test starts further servers")
	}
}

// lookPath also finds a server that Debian keeps out of a user's PATH.
func lookPath(name string) (string, error) {
	if path, err := exec.LookPath("/usr/sbin/" + name); err == nil {
		return path, nil
	}
	return exec.LookPath(name)
}

func listen(t testing.TB) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	Must(t, err)
	return l
}

// forward passes the connections of front on to a Unix socket. Each ends when either side closes it.
func forward(t testing.TB, front net.Listener, socket string) {
	var wg sync.WaitGroup
	t.Cleanup(func() {
		_ = front.Close()
		wg.Wait()
	})
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	wg.Go(func() {
		for {
			in, err := front.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("unix", socket)
			if err != nil {
				_ = in.Close()
				continue
			}
			wg.Go(func() { pipe(in, out) })
			wg.Go(func() { pipe(out, in) })
		}
	})
}
