//go:build e2e

package main

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// peakMemory returns the most resident memory that a running process has had, in kB.
func peakMemory(pid int64) (kB int64) {
	_, rest, _ := strings.Cut(textOf(fmt.Sprintf("/proc/%d/status", pid)), "VmHWM:")
	_, _ = fmt.Sscan(rest, &kB) // the caller refuses 0
	return kB
}

func TestLargeDownloadsResumeInConstantMemory(t *testing.T) {
	t.Parallel()
	m := newDeployment(t)
	v := m.addVault("Vault")
	next := m.addVault("Next Vault")
	p, _ := m.addHolder(v)
	scan := randomText(1, 100_000_000)
	p.upload("purchases/scan", scan)

	for _, args := range [][]string{
		{"vault", "get", "purchases/scan", "--out", p.file("got")},
		{"vault", "export", p.file("copy.zip")},
		{"strand", "move", "purchases", "--to", next.id, "--yes"},
	} {
		var pid, first, last atomic.Int64
		line := &flakyDownload{cutAfter: 4_000_000, onResume: func(*http.Request) {
			last.Store(peakMemory(pid.Load()))
			first.CompareAndSwap(0, last.Load())
		}}
		v.intercept(line.serve)

		command := proc.Start(t, exec.Command("dcann", append(args, "--wallet", p.file("wallet"))...))
		pid.Store(int64(command.Pid()))
		if command.Wait() != 0 {
			t.Fatal(command.Report())
		}

		t.Logf("dcann %s: %d requests; %d kB at the first break, %d kB at the last", args[:2], line.requests.Load(),
			first.Load(), last.Load())
		if line.requests.Load() < 25 || first.Load() == 0 || last.Load()-first.Load() > 30_000 {
			t.Error("expected 25 requests or more, and memory that grows by much less than the file")
		}
	}

	p.mustRun("vault", "get", "purchases/scan", "--out", p.file("moved"))
	if textOf(p.file("got")) != scan || textOf(p.file("moved")) != scan || !zipHas(p.file("copy.zip"), scan) {
		t.Error("the file has not arrived whole")
	}
}
