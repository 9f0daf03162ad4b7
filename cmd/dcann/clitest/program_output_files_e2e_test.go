//go:build e2e && linux

package clitest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// These are the exhaustive forms of TestOutputFilesSurviveFailures. A trial fails the test if a command damages an
// existing file, or leaves an incomplete one.

// writers lists every command that writes a file. Each runs once without faults, to record its requests, and then with each
// fault at each request. withFault checks the files that it leaves.
func TestOutputFilesSurviveEveryProxyFault(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newWriterFixture(t, t.TempDir())
		for _, row := range writers {
			if row.server == "" {
				continue
			}
			tr, hits := f.newTrial(row), 0
			for i := range tr.requests {
				for _, fault := range fileFaults {
					if tr.withFault(fault, i) {
						hits++
					}
				}
			}
			t.Logf("%d faults: dcann %s", hits, row.line)
			if hits == 0 {
				t.Errorf("dcann %s: no fault was injected", row.line)
			}
		}
	})
}

// The disk gets more room after each failure, so that the writer fails at different writes.
func TestOutputFilesSurviveFullDisk(t *testing.T) {
	disk := smallDisk(t, 2) // MiB
	inBubble(t, func(t *testing.T) {
		f := newWriterFixture(t, filepath.Join(disk, "dir"))
		for _, row := range writers {
			tr := f.newTrial(row)
			for free := int64(0); free < 1<<20; free = 2*free + int64(os.Getpagesize()) {
				// run calls this function before the command, and the returned one after it.
				code := tr.run(fmt.Sprintf("%d free bytes", free), tr.start, func() func() {
					filler := fillDisk(t, disk, free)
					return func() { f.check(os.Remove(filler)) }
				})

				// With no free byte, only a command whose file is optional, or is updated in place, may succeed.
				if code == program.ExitOK && free == 0 && !row.optional && row.preserves == nil { // a file may have room inside
					t.Errorf("dcann %s succeeds on a full disk: expected a failure", row.line)
				}
				if code == program.ExitOK || row.slow {
					break
				}
			}
		}
	})
}
