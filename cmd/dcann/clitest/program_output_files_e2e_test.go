//go:build e2e && linux

package clitest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// The tests in this file are the exhaustive versions of TestOutputFilesSurviveFailures. They fail if a command damages an
// existing file, or leaves an incomplete one.

// Each command in the writers table runs once without faults, to record its requests, and then once for each combination of fault
// and request. withFault checks the files that the command leaves behind.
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

// The free space grows after each failure, so that the command runs out of space at a different write each time.
func TestOutputFilesSurviveFullDisk(t *testing.T) {
	disk := smallDisk(t, 2) // MiB
	inBubble(t, func(t *testing.T) {
		f := newWriterFixture(t, filepath.Join(disk, "dir"))
		for _, row := range writers {
			tr := f.newTrial(row)
			for free := int64(0); free < 1<<20; free = 2*free + int64(os.Getpagesize()) {
				// tr.run calls this callback to fill the disk before the command, and the returned function to free it
				// afterwards.
				code := tr.run(fmt.Sprintf("%d free bytes", free), tr.start, func() func() {
					filler := fillDisk(t, disk, free)
					return func() { f.check(os.Remove(filler)) }
				})

				// On a full disk, a command may succeed only if its file is optional or is updated in place. An update in place
				// can succeed because the file may have spare room.
				if code == program.ExitOK && free == 0 && !row.optional && row.preserves == nil {
					t.Errorf("dcann %s succeeds on a full disk: expected a failure", row.line)
				}
				if code == program.ExitOK || row.slow {
					break
				}
			}
		}
	})
}
