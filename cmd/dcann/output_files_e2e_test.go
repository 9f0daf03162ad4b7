//go:build e2e && linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// The first tier has the writers, the judge and a sample, in output_files_test.go.

func TestOutputFilesSurviveEveryProxyFault(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWriterFixture(t, t.TempDir())
		for _, row := range writers {
			if row.server == "" {
				continue
			}
			tr, hits := w.newTrial(row), 0
			for i := range tr.requests {
				for _, fault := range fileFaults {
					if tr.withFault(fault, i) {
						hits++
					}
				}
			}
			t.Logf("%d faults: dcann %s", hits, row.line)
			if hits == 0 {
				t.Error("expected at least one")
			}
		}
	})
}

// The disk gets more room after each failure, so that the writer fails at different writes.
func TestOutputFilesSurviveFullDisk(t *testing.T) {
	disk := smallDisk(t, 2)
	inBubble(t, func(t *testing.T) {
		w := newWriterFixture(t, filepath.Join(disk, "dir"))
		for _, row := range writers {
			tr := w.newTrial(row)
			for free := int64(0); free < 1<<20; free = 2*free + int64(os.Getpagesize()) {
				code := tr.run(fmt.Sprintf("%d free bytes", free), tr.start, func() func() {
					filler := fillDisk(t, disk, free)
					return func() { w.check(os.Remove(filler)) }
				})
				if code == cli.ExitOK && free == 0 && !row.optional && row.preserves == nil { // a file may have room inside
					t.Errorf("dcann %s succeeds on a full disk", row.line)
				}
				if code == cli.ExitOK || row.slow {
					break
				}
			}
		}
	})
}
