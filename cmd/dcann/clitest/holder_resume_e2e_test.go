//go:build e2e

package clitest

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// peakMemory returns the peak resident memory of a running process, in kB.
func peakMemory(pid int64) (kB int64) {
	_, rest, _ := strings.Cut(textOf(fmt.Sprintf("/proc/%d/status", pid)), "VmHWM:")
	_, _ = fmt.Sscan(rest, &kB) // if Sscan fails, kB stays 0, which the caller rejects
	return kB
}

// The download of a 100 MB file breaks every 4 MB, so it takes at least 25 requests. The command's memory, sampled at each
// resumption, must not grow with the file.
func TestLargeDownloadsResumeInConstantMemory(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	v := d.addVault("Vault")
	next := d.addVault("Next Vault")
	p, _ := d.addHolder(v)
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
		if command.WaitForExitCode() != 0 {
			t.Fatal(command.Describe())
		}

		t.Logf("dcann %s: %d requests; %d kB at the first break, %d kB at the last", args[:2], line.requests.Load(),
			first.Load(), last.Load())
		if line.requests.Load() < 25 || first.Load() == 0 || last.Load()-first.Load() > 30_000 {
			t.Errorf("dcann %s: %d requests, memory from %d to %d kB: expected at least 25 requests, and at most 30 MB of growth",
				args[:2], line.requests.Load(), first.Load(), last.Load())
		}
	}

	p.mustRun("vault", "get", "purchases/scan", "--out", p.file("moved"))
	for _, name := range []string{"got", "moved"} {
		if got := textOf(p.file(name)); got != scan {
			t.Errorf("the file %q (%d bytes) differs from the upload (%d bytes)", name, len(got), len(scan))
		}
	}

	if !zipHas(p.file("copy.zip"), scan) {
		t.Error("the export lacks the uploaded file")
	}
}
