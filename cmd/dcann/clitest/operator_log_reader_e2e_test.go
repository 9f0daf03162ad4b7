//go:build e2e && linux

package clitest

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// smallPipe returns a pipe whose buffer is only one page, and that buffer's size.
func smallPipe(t *testing.T) (r, w *os.File, size int) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.Close()
		w.Close()
	})
	if size, err = unix.FcntlInt(w.Fd(), unix.F_SETPIPE_SZ, os.Getpagesize()); err != nil {
		t.Fatal(err)
	}
	return r, w, size
}

// expectWritesSucceed makes the node acknowledge some operations. It also sends SIGHUP, which the node logs.
func (p *nodeProcess) expectWritesSucceed() {
	p.t.Helper()
	var acks []acknowledged
	for range 3 {
		p.Signal(syscall.SIGHUP)
		if err := writePassport(p.t.Context(), p.client, 3, func(a acknowledged) { acks = append(acks, a) }); err != nil {
			p.t.Fatal(err)
		}
	}
	p.expectOperations(acks)
}

// A node whose stderr is a full pipe that nobody reads still starts, accepts writes, and stops on SIGTERM.
func TestNodeRunsWithFullLogPipe(t *testing.T) {
	t.Parallel()
	_, w, size := smallPipe(t)
	if _, err := w.Write(make([]byte, size)); err != nil {
		t.Fatal(err)
	}

	p := &nodeProcess{t: t}
	p.start([]string{"dcann"}, w, filepath.Join(t.TempDir(), "d"), "--log-level", "debug")
	p.expectWritesSucceed()
	if code := p.stop(syscall.SIGTERM); code != program.ExitOK {
		t.Errorf("exit code %d: expected %d", code, program.ExitOK)
	}
}

// A node whose stderr is a closed pipe keeps running, and stops cleanly.
func TestNodeRunsWithClosedLogPipe(t *testing.T) {
	t.Parallel()
	r, w, _ := smallPipe(t)
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}

	p := &nodeProcess{t: t}
	p.start([]string{"dcann"}, w, filepath.Join(t.TempDir(), "d"), "--log-level", "debug")
	p.expectWritesSucceed()
	if code := p.stop(syscall.SIGTERM); code != program.ExitOK {
		t.Errorf("exit code %d: expected %d", code, program.ExitOK)
	}
}
